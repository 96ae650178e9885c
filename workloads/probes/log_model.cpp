// One partition: idempotent writes, reads, lookups by time and by leader epoch, and deleted records.
#include <algorithm>
#include <deque>
#include <ranges>

#include "broker/wire/messages/producer_id.h"
#include "workloads/probes/admin.h"
#include "workloads/probes/model.h"
#include "workloads/probes/records.h"

namespace ordeal::probes {
namespace {

constexpr const char* kIdempotence = "Idempotence";
constexpr const char* kLogReads = "LogContent";
constexpr const char* kLogLookups = "LogLookups";
constexpr std::size_t kRetriableBatches = 5;

class LogModel final : public Model {
 public:
  explicit LogModel(const ModelOptions& options)
      : client_(options.client),
        name_(options.name),
        log_(*client_, {client_->own_name("probe-log"), 0}),
        first_timestamp_(client_->env().scheduler.wall_ms() + WallMs{10'000} * options.number) {}

  env::Task<> begin() override {
    const ConfigMap configs{{"segment.bytes", std::to_string(client_->random().between(1024, 4096))},
                            {"message.timestamp.after.max.ms", "9223372036854775807"},  // each model is further ahead
                            {"index.interval.bytes", std::to_string(client_->random().between(0, 400))}};
    co_await ensure_topic(client_, log_.at().topic, 1, 3, configs);
    client_->locate(log_.at());
    co_await write(&producers_.front());
  }

  env::Task<> observe() override {
    if (client_->locate(log_.at())) note_new_leader();
    const Offset end = (co_await log_.list_offset(wire::kLatestTimestamp)).offset;
    require(end >= this->end(), kLogReads,
            fmt::format("the log ends at {}, but {} was acknowledged", end, this->end() - 1));
    const Offset start = (co_await log_.list_offset(wire::kEarliestTimestamp)).offset;
    const std::string wrong_start =
        fmt::format("the log starts at {}, although records were deleted up to {}", start, deleted_);
    if (start < start_) throw Violation{kLogReads, wrong_start, {}, "start-regressed"};
    require(start <= std::max(deleted_, records_.front().offset), kLogReads, wrong_start);
    start_ = start;
  }

  env::Task<> step() override {
    Producer* producer = &client_->pick(producers_);
    const std::uint64_t choice = client_->random().below(20);
    if (choice < 7 || start_ == end()) return write(producer);
    if (choice < 11) return is_remembered(*producer) ? write_again(producer) : write(producer);
    if (choice < 13) return is_remembered(*producer) ? write_out_of_order(producer) : write(producer);
    if (choice < 15) return read();
    if (choice < 17) return look_up_time();
    const bool has_epochs = client_->leader_epoch(log_.at()) != kNoEpoch;
    if (choice < 19) return has_epochs && client_->offers("OffsetForLeaderEpoch", 2) ? look_up_epoch() : read();
    if (client_->one_in(2) && client_->offers("DeleteRecords")) return delete_records();
    return has_epochs ? read_with_wrong_epoch() : read();
  }

  [[nodiscard]] std::vector<TopicPartition> partitions() const override { return {log_.at()}; }

 private:
  struct Batch {
    Bytes bytes;
    Offset offset = 0;
  };
  struct Producer {
    wire::BatchOptions next;
    std::deque<Batch> batches;  // of its epoch; one more than it may retry
    Instant wrote_at{};
  };

  [[nodiscard]] Offset end() const { return records_.back().offset + 1; }
  [[nodiscard]] auto readable() const {
    return records_ | std::views::drop(std::max<Offset>(0, start_ - records_.front().offset));
  }

  // The protocol lets a broker report the leader epoch of a record as unknown.
  [[nodiscard]] LeaderEpoch epoch_or_written(LeaderEpoch reported, Offset offset) const {
    const bool is_modelled = offset >= records_.front().offset && offset < end();
    if (reported != kNoEpoch || !client_->is_foreign() || !is_modelled) return reported;
    return records_.at(static_cast<std::size_t>(offset - records_.front().offset)).epoch;
  }

  [[nodiscard]] bool may_have_expired(const Producer& producer) const {
    const Duration expiration = 1ms * client_->config().producer_id_expiration_ms;
    return client_->now() >= producer.wrote_at + expiration / 10;
  }

  // A replica that was added after a deletion knows only the producers of the remaining records.
  [[nodiscard]] bool is_remembered(const Producer& producer) const {
    return !producer.batches.empty() && producer.batches.front().offset >= deleted_ && !may_have_expired(producer);
  }

  // Kafka's snapshots have only the last batch of a producer. The situation retried-batches reports that.
  void note_new_leader() {
    start_ = acknowledged_start_;
    for (Producer& producer : producers_)
      while (!client_->is_ordeal() && producer.batches.size() > 1) producer.batches.pop_front();
  }

  std::vector<ProbeRecord> new_records() {
    std::vector<ProbeRecord> records(static_cast<std::size_t>(client_->random().between(1, 4)));
    for (ProbeRecord& record : records) {
      record.value = fmt::format("{}-{}", name_, ++values_);
      record.timestamp = first_timestamp_ + values_ + client_->random().between(0, 20);
    }
    return records;
  }

  env::Task<Produced> produce(Bytes batch) { return log_.produce(std::move(batch), client_->version(7, 13)); }

  env::Task<> write(Producer* producer) {
    const bool is_new = producer->next.producer_id == kNoProducerId;
    if (is_new) {
      const auto response = co_await client_->call(log_.at(), wire::InitProducerIdRequest(), client_->version(0, 5));
      client_->expect_success(response.error_code, kIdempotence, "InitProducerId");
      producer->next = {.producer_id = response.producer_id, .producer_epoch = 0, .base_sequence = 0};
      if (client_->one_in(2))
        producer->next.base_sequence =
            std::numeric_limits<std::int32_t>::max() - static_cast<std::int32_t>(client_->random().below(10));
    } else if (client_->one_in(15)) {
      ++producer->next.producer_epoch;
      producer->next.base_sequence = 0;
      producer->batches.clear();
    }
    const std::vector<ProbeRecord> records = new_records();
    const Bytes batch = encode_batch(records, producer->next);
    const Instant sent_at = client_->now();
    const Produced produced = co_await produce(batch);
    // A leader that has expired the producer accepts this batch, but has forgotten the earlier ones.
    if (may_have_expired(*producer)) producer->batches.clear();
    producer->wrote_at = sent_at;
    // Only a producer that the leader may have forgotten can begin where its sequence numbers will soon wrap.
    if (is_new && producer->next.base_sequence > 0 && produced.error == ErrorCode::out_of_order_sequence_number) {
      *producer = {};
      co_return co_await write(producer);
    }
    client_->expect_success(
        produced.error, kIdempotence,
        fmt::format("the next batch of producer {}, with the epoch {} and the sequence {},", producer->next.producer_id,
                    producer->next.producer_epoch, producer->next.base_sequence));
    if (!records_.empty() && produced.base_offset > end()) throw Inconclusive{};  // a late request of an earlier model
    require(records_.empty() || produced.base_offset == end(), kLogReads,
            fmt::format("offset {} was acknowledged twice", produced.base_offset));
    for (Offset offset = produced.base_offset; const ProbeRecord& record : records)
      records_.push_back({offset++, record.value, record.timestamp, client_->leader_epoch(log_.at())});
    producer->next.base_sequence =
        wire::add_sequence(producer->next.base_sequence, static_cast<std::int32_t>(records.size()));
    producer->batches.push_back({batch, produced.base_offset});
    if (producer->batches.size() > kRetriableBatches + 1) producer->batches.pop_front();
  }

  env::Task<> write_again(Producer* producer) {
    const Batch& batch = client_->pick(producer->batches);
    const std::string request = fmt::format("a retry of the batch at offset {}", batch.offset);
    const Produced produced = co_await produce(batch.bytes);
    if (&batch == &producer->batches.front() && producer->batches.size() > kRetriableBatches &&
        produced.error == ErrorCode::out_of_order_sequence_number)
      co_return;
    client_->expect_success(produced.error, kIdempotence, request);
    require(produced.base_offset == batch.offset, kIdempotence,
            fmt::format("{} returned offset {}", request, produced.base_offset));
  }

  env::Task<> write_out_of_order(Producer* producer) {
    wire::BatchOptions options = producer->next;
    const auto epochs = static_cast<ProducerEpoch>(client_->random().between(options.producer_epoch > 0 ? -1 : 0, 1));
    options.producer_epoch = static_cast<ProducerEpoch>(options.producer_epoch + epochs);
    options.base_sequence =
        epochs < 0 ? 0 : std::max(1, wire::add_sequence(options.base_sequence, epochs == 0 ? 1 : 0));
    const Produced produced = co_await produce(encode_batch(new_records(), options));
    client_->expect(produced.error,
                    {epochs < 0 ? ErrorCode::invalid_producer_epoch : ErrorCode::out_of_order_sequence_number},
                    kIdempotence,
                    fmt::format("sequence {} of epoch {}, where {} of epoch {} is next,", options.base_sequence,
                                options.producer_epoch, producer->next.base_sequence, producer->next.producer_epoch));
  }

  env::Task<> read() {
    const ProbeRecord first = client_->pick(readable());
    const wire::FetchRequest::FetchPartition from{.current_leader_epoch = client_->leader_epoch(log_.at()),
                                                  .fetch_offset = first.offset};
    const auto response = co_await log_.fetch(from, client_->one_in(2), true);
    const std::string request = fmt::format("a fetch at offset {}", first.offset);
    client_->expect_success(response.error_code, kLogReads, request);
    Fetched fetched = decode_batches(response);
    for (ProbeRecord& record : fetched.records) record.epoch = epoch_or_written(record.epoch, record.offset);
    require(std::ranges::count(fetched.records, first) == 1, kLogReads, request + " did not return that record");
    for (const ProbeRecord& record : fetched.records) {
      if (record.offset < first.offset || record.offset >= end()) continue;
      require(record == records_.at(static_cast<std::size_t>(record.offset - records_.front().offset)), kLogReads,
              fmt::format("{} returned another record at offset {}", request, record.offset));
    }
  }

  env::Task<> read_with_wrong_epoch() {
    const LeaderEpoch current = client_->leader_epoch(log_.at());
    const bool is_older = current > 0 && client_->one_in(2);
    const wire::FetchRequest::FetchPartition from{.current_leader_epoch = is_older ? current - 1 : current + 1,
                                                  .fetch_offset = end()};
    const auto response = co_await log_.fetch(from, false, false);
    client_->expect(response.error_code, {is_older ? ErrorCode::fenced_leader_epoch : ErrorCode::unknown_leader_epoch},
                    kLogLookups,
                    fmt::format("a fetch in epoch {} from the leader of epoch {}", from.current_leader_epoch, current));
  }

  env::Task<> look_up_time() {
    const auto records = readable();
    const bool is_largest = deleted_ == 0 && client_->one_in(5) && client_->offers("ListOffsets", 7);
    const WallMs time = is_largest ? std::ranges::max(records, {}, &ProbeRecord::timestamp).timestamp
                                   : client_->pick(records).timestamp;
    const ProbeRecord expected =
        *std::ranges::find_if(records, [&](const ProbeRecord& one) { return one.timestamp >= time; });
    const auto found = co_await log_.list_offset(is_largest ? wire::kMaxTimestamp : time);
    require(found.offset == expected.offset && found.timestamp == expected.timestamp &&
                epoch_or_written(found.leader_epoch, found.offset) == expected.epoch,
            kLogLookups,
            fmt::format("a lookup by time returned offset {} of epoch {} instead of {} of epoch {}", found.offset,
                        found.leader_epoch, expected.offset, expected.epoch));
  }

  // An epoch ends where the next one begins. A consumer that has read beyond that in it has diverged (KIP-320).
  env::Task<> look_up_epoch() {
    const LeaderEpoch epoch = client_->pick(readable()).epoch;
    const auto later = std::ranges::upper_bound(records_, epoch, {}, &ProbeRecord::epoch);
    const Offset expected = later == records_.end() ? end() : later->offset;
    const wire::OffsetForLeaderEpochRequest request{
        .topics = {{log_.at().topic, {{0, client_->leader_epoch(log_.at()), epoch}}}}};
    const auto found =
        (co_await client_->call(log_.at(), request, client_->version(2, 4))).topics.at(0).partitions.at(0);
    client_->expect_success(found.error_code, kLogLookups, "OffsetForLeaderEpoch");
    if (later == records_.end() && found.end_offset > expected)
      throw Inconclusive{};  // a late request of an earlier model
    require(found.leader_epoch == epoch && found.end_offset == expected, kLogLookups,
            fmt::format("epoch {} ends at offset {}, but OffsetForLeaderEpoch returned {} of epoch {}", epoch, expected,
                        found.end_offset, found.leader_epoch));
    if (!client_->offers("Fetch", 12)) co_return;
    const bool diverges = expected < end() && client_->one_in(2);
    const wire::FetchRequest::FetchPartition from{.fetch_offset = expected + (diverges ? 1 : 0),
                                                  .last_fetched_epoch = epoch};
    const auto response = co_await log_.fetch(from, false, false);
    client_->expect_success(response.error_code, kLogLookups, "a fetch with its last epoch");
    require(response.diverging_epoch.end_offset == (diverges ? expected : kNoOffset), kLogLookups,
            fmt::format("epoch {} ends at offset {}, but a fetch at {} returned the diverging offset {}", epoch,
                        expected, from.fetch_offset, response.diverging_epoch.end_offset));
  }

  env::Task<> delete_records() {
    start_ = client_->one_in(3) ? end() : client_->pick(readable()).offset;
    deleted_ = std::max(deleted_, start_);
    const bool is_acknowledged = co_await log_.delete_records(start_);
    if (is_acknowledged) acknowledged_start_ = start_;
    if (start_ == 0) co_return;
    const wire::FetchRequest::FetchPartition from{.fetch_offset = start_ - 1};
    const auto response = co_await log_.fetch(from, false, false);
    client_->expect(response.error_code, {ErrorCode::offset_out_of_range}, kLogReads, "a fetch of a deleted record");
  }

  ProbeClient* client_;
  std::string name_;
  ProbeLog log_;
  WallMs first_timestamp_;  // later than those of earlier models
  std::array<Producer, 2> producers_;
  std::vector<ProbeRecord> records_;  // with consecutive offsets
  std::int64_t values_ = 0;
  Offset start_ = 0;    // of the current leader's log
  Offset deleted_ = 0;  // the highest log start offset that was requested
  Offset acknowledged_start_ = 0;
};

}  // namespace

std::unique_ptr<Model> make_log_model(const ModelOptions& options) { return std::make_unique<LogModel>(options); }

}  // namespace ordeal::probes
