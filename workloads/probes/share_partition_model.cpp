// One share partition (KIP-932): locks, acknowledgements, delivery counts, and what of them survives a new leader.
#include <algorithm>
#include <ranges>

#include "broker/base/config_groups.h"
#include "broker/wire/messages/share_offsets.h"
#include "broker/wire/messages/share_records.h"
#include "workloads/probes/admin.h"
#include "workloads/probes/model.h"
#include "workloads/probes/records.h"

namespace ordeal::probes {
namespace {

constexpr const char* kShareDelivery = "ShareDelivery";
constexpr const char* kShareAcknowledgement = "ShareAcknowledgement";

class SharePartitionModel final : public Model {
 public:
  explicit SharePartitionModel(const ModelOptions& options)
      : client_(options.client),
        group_(options.name),
        config_(share_group_config(client_->config(), {})),
        log_(*client_, {client_->own_name("probe-share-partition"), 0}) {}

  // The group starts after the first record, which may be within a batch.
  env::Task<> begin() override {
    const ConfigMap configs{{"segment.bytes", "16384"}};  // enough for the largest batch
    co_await ensure_topic(client_, log_.at().topic, 1, 3, configs);
    coordinator_ = co_await find_coordinator(client_, kOffsetsTopic, group_);
    client_->locate(log_.at());
    co_await write();
    auto& [first, record] = *records_.begin();
    record.is_settled = true;
    const wire::AlterShareGroupOffsetsRequest request{group_, {{log_.at().topic, {{0, first + 1}}}}};
    const auto response = co_await client_->call(coordinator_, request, 0);
    client_->expect_success(response.error_code, kShareDelivery, "AlterShareGroupOffsets");
    client_->expect_success(response.responses.at(0).partitions.at(0).error_code, kShareDelivery,
                            "AlterShareGroupOffsets");
  }

  env::Task<> observe() override {
    client_->locate(coordinator_);
    if (client_->locate(log_.at())) {
      connection_ = 0;
      for (auto& [offset, record] : records_) unlock(record);
    }
    co_await log_.list_offset(wire::kLatestTimestamp);  // succeeds once the leader's high watermark is current
    const auto connection = client_->connection_to(log_.at());
    if (std::exchange(connection_, connection) != connection) forget_sessions();
    const wire::DescribeShareGroupOffsetsRequest request{{{group_}}};
    const auto described = (co_await client_->call(coordinator_, request, 1)).groups.at(0);
    client_->expect_success(described.error_code, kShareAcknowledgement, "DescribeShareGroupOffsets");
    require(!described.topics.empty(), kShareAcknowledgement, "the group has lost its start offset");
    client_->expect_success(described.topics[0].partitions.at(0).error_code, kShareAcknowledgement,
                            "DescribeShareGroupOffsets");
    const Offset start = described.topics[0].partitions[0].start_offset;
    // Kafka persists a new start offset only with its next write.
    const Offset lowest = client_->is_ordeal() ? first_where([](const Record& record) { return !record.is_settled; })
                                               : records_.begin()->first + 1;
    const Offset highest = first_where([this](const Record& record) { return is_surely_unsettled(record); });
    require(lowest <= start && start <= highest, kShareAcknowledgement,
            fmt::format("the persisted start offset is {} instead of {} to {}", start, lowest, highest));
  }

  env::Task<> step() override {
    Session* session = &client_->pick(sessions_);
    const std::uint64_t choice = client_->random().below(40);
    if (choice < 7) return write();
    if (choice < 20 || session->epoch == wire::kOpensShareSession) return fetch(session, client_->one_in(2));
    if (choice < 32) return acknowledge(session);
    if (choice < 37) return acknowledge_wrongly(session);
    // The first session stays open, so that the leader does not unload the partition.
    if (choice < 39 && session != &sessions_.front() && sessions_.front().epoch > 0) return close(session);
    return client_->one_in(2) ? delete_records() : skip_epoch(session);
  }

  [[nodiscard]] std::vector<TopicPartition> partitions() const override { return {log_.at(), log_.at(), coordinator_}; }

 private:
  struct Record {
    std::string value;
    Offset batch_end = 0;
    bool is_settled = false;
    bool is_deleted = false;
    std::string holder;      // the member that acquired it last
    Instant locked_until{};  // at least
    Instant free_from{};     // at the latest
    // A new leader knows only the persisted deliveries.
    std::int16_t deliveries_min = 0;
    std::int16_t deliveries_max = 0;
    std::int16_t deliveries_persisted = 0;
  };
  struct Session {
    std::string member_id;
    std::int32_t epoch = wire::kOpensShareSession;
  };
  using Acknowledgements = std::map<Offset, wire::AcknowledgeType>;

  [[nodiscard]] bool is_surely_unsettled(const Record& record) const {
    return !record.is_settled && !record.is_deleted && record.deliveries_max < config_.delivery_limit;
  }

  [[nodiscard]] Offset first_where(const std::function<bool(const Record&)>& holds) const {
    const auto found = std::ranges::find_if(records_, [&](const auto& entry) { return holds(entry.second); });
    return found == records_.end() ? records_.rbegin()->first + 1 : found->first;
  }

  // The leader has released the locks of the old sessions, or will when they expire.
  void forget_sessions() {
    for (Session& session : sessions_) session = {fmt::format("member-{}", ++members_)};
    for (auto& [offset, record] : records_) {
      record.locked_until = {};
      record.deliveries_min = record.deliveries_persisted;
    }
    is_loaded_ = false;
    log_start_ = 0;
  }

  env::Task<> write() {
    const std::int64_t size = client_->one_in(40) ? std::min(config_.max_locks, 200) : client_->random().between(1, 5);
    std::vector<ProbeRecord> batch(static_cast<std::size_t>(size));
    for (std::size_t number = records_.size(); ProbeRecord& record : batch)
      record = {0, fmt::format("{}-{}", group_, number++), client_->env().scheduler.wall_ms()};
    const Produced produced = co_await log_.produce(encode_batch(batch), client_->version(7, 13));
    client_->expect_success(produced.error, kShareDelivery, "Produce");
    if (!records_.empty() && produced.base_offset != records_.rbegin()->first + 1)
      throw Inconclusive{};  // a late request
    for (Offset offset = produced.base_offset; const ProbeRecord& record : batch)
      records_[offset++] = {record.value, produced.base_offset + size};
  }

  [[nodiscard]] Acknowledgements choose_acknowledgements(const Session& session, bool may_renew) const {
    using enum wire::AcknowledgeType;
    Acknowledgements chosen;
    for (const auto& [offset, record] : records_) {
      if (record.holder != session.member_id || record.locked_until < client_->now() + 100ms || client_->one_in(4))
        continue;
      chosen[offset] =
          one_of(client_->random(), {accept, accept, accept, reject, release, release, may_renew ? renew : release});
    }
    return chosen;
  }

  // Adjacent offsets share a batch, with one type for all of them or one for each.
  [[nodiscard]] std::vector<wire::ShareRequestTopic> topics_with(const Acknowledgements& acknowledgements) const {
    std::vector<wire::AcknowledgementBatch> batches;
    for (const auto& [offset, type] : acknowledgements) {
      if (batches.empty() || batches.back().last_offset + 1 != offset || client_->one_in(4))
        batches.push_back({offset});
      batches.back().last_offset = offset;
      batches.back().acknowledge_types.push_back(type);
    }
    for (auto& [first, last, types] : batches)
      if (std::ranges::min(types) == std::ranges::max(types)) types.resize(1);
    return {{log_.topic_id(), {{0, std::move(batches)}}}};
  }

  void lock(Record& record, Instant sent) const {
    record.locked_until = sent + earliest(config_.lock_duration);
    record.free_from = client_->now() + latest(config_.lock_duration);
  }

  static void unlock(Record& record) {
    record.holder.clear();
    record.locked_until = record.free_from = {};
  }

  void note_acknowledged(const Acknowledgements& acknowledgements, ErrorCode error, Instant sent) {
    if (acknowledgements.empty() && error == ErrorCode::none) return;
    for (const auto& [offset, type] : acknowledgements) {
      Record& record = records_.at(offset);
      if (error != ErrorCode::none && client_->now() >= record.locked_until) throw Inconclusive{};
      if (error != ErrorCode::none) continue;
      if (type == wire::AcknowledgeType::renew) {
        lock(record, sent);
        continue;
      }
      unlock(record);
      record.deliveries_persisted = record.deliveries_min;
      record.is_settled = type != wire::AcknowledgeType::release || record.deliveries_min >= config_.delivery_limit;
    }
    client_->expect_success(error, kShareAcknowledgement, "an acknowledgement of held records");
  }

  void note_delivered(const Session& session, const ProbeRecord& delivered, std::int16_t count, Instant sent) {
    if (delivered.offset > records_.rbegin()->first) throw Inconclusive{};  // a late request of an earlier model
    const std::string what = fmt::format("offset {} was delivered", delivered.offset);
    // Kafka may deliver the deleted records of the batch that contains the log start offset.
    const bool has_batch = records_.contains(delivered.offset) && records_.at(delivered.offset).batch_end > log_start_;
    if (delivered.offset < log_start_ && has_batch && !client_->is_ordeal()) throw Inconclusive{};
    require(delivered.offset >= std::max(log_start_, records_.begin()->first), kShareDelivery,
            what + " from before the start");
    Record& record = records_.at(delivered.offset);
    require(delivered.value == record.value, kShareDelivery, what + " with another record");
    require(!record.is_settled, kShareDelivery, what + " after it was acknowledged or archived");
    require(client_->now() >= record.locked_until, kShareDelivery,
            fmt::format("{} while {} held its lock", what, record.holder));
    require(count > record.deliveries_min && count <= std::min<int>(record.deliveries_max + 1, config_.delivery_limit),
            kShareDelivery,
            fmt::format("{} with count {} after {} to {} deliveries", what, count, record.deliveries_min,
                        record.deliveries_max));
    record.holder = session.member_id;
    record.deliveries_min = record.deliveries_max = count;
    lock(record, sent);
  }

  // Records are delivered in offset order, so one that was available must not be passed over.
  env::Task<> fetch(Session* session, bool with_acknowledgements) {
    const Instant sent = client_->now();
    const auto is_available = [&](const Record& record) {
      return is_surely_unsettled(record) && record.free_from <= sent;
    };
    const Acknowledgements acknowledgements =
        with_acknowledgements ? choose_acknowledgements(*session, false) : Acknowledgements{};
    const Offset window_end = first_where([](const Record& record) { return !record.is_settled; }) + config_.max_locks;
    const bool is_due = first_where(is_available) < std::min(window_end, records_.rbegin()->first + 1);
    const bool is_exact = client_->one_in(2);
    const auto max_records = static_cast<std::int32_t>(client_->random().between(1, 8));
    wire::ShareFetchRequest request{group_, session->member_id, session->epoch++, is_due ? 300 : 0, 1};
    request.max_records = request.batch_size = max_records;
    request.share_acquire_mode =
        is_exact ? wire::ShareAcquireMode::record_limit : wire::ShareAcquireMode::batch_optimized;
    request.topics = topics_with(acknowledgements);
    const auto response = co_await client_->call(log_.at(), std::move(request), client_->version(is_exact ? 2 : 1, 2));
    client_->expect_success(response.error_code, kShareDelivery, "ShareFetch");
    const auto result =
        response.responses.empty() ? wire::ShareFetchResponse::Partition{} : response.responses[0].partitions.at(0);
    client_->expect_success(result.error_code, kShareDelivery, "ShareFetch");
    note_acknowledged(acknowledgements, result.acknowledge_error_code, sent);
    const std::vector<ProbeRecord> carried = decode_batches(result.records).records;
    std::int32_t count = 0;
    for (const wire::AcquiredRecords& range : result.acquired_records) {
      for (Offset offset = range.first_offset; offset <= range.last_offset; ++offset, ++count) {
        const auto record = std::ranges::find(carried, offset, &ProbeRecord::offset);
        require(record != carried.end(), kShareDelivery,
                fmt::format("offset {} was acquired without its record", offset));
        note_delivered(*session, *record, range.delivery_count, sent);
      }
    }
    require(!is_exact || count <= max_records, kShareDelivery,
            fmt::format("{} records exceed the limit of {}", count, max_records));
    const Offset available = first_where(is_available);
    const bool is_in_order =
        count > 0 ? available > result.acquired_records.back().last_offset : !(is_due && is_loaded_);
    // Kafka passes over a record while it persists its state.
    require(is_in_order || !client_->is_ordeal(), kShareDelivery,
            fmt::format("offset {} is available, but was not delivered", available));
    is_loaded_ |= count > 0;
  }

  env::Task<ErrorCode> send(Session* session, std::int32_t epoch, std::vector<wire::ShareRequestTopic> topics) {
    const wire::ShareAcknowledgeRequest request{group_, session->member_id, epoch, true, std::move(topics)};
    const auto response = co_await client_->call(log_.at(), request, 2);
    co_return response.responses.empty() ? response.error_code : response.responses[0].partitions.at(0).error_code;
  }

  env::Task<> acknowledge(Session* session) {
    const Instant sent = client_->now();
    const Acknowledgements acknowledgements = choose_acknowledgements(*session, true);
    if (acknowledgements.empty()) co_return;
    const ErrorCode error = co_await send(session, session->epoch++, topics_with(acknowledgements));
    note_acknowledged(acknowledgements, error, sent);
  }

  // The valid acknowledgements in the same request must have no effect either.
  env::Task<> acknowledge_wrongly(Session* session) {
    auto foreign = records_ | std::views::filter([&](const auto& entry) {
                     const Record& record = entry.second;
                     return is_surely_unsettled(record) &&
                            (record.holder != session->member_id || record.free_from <= client_->now());
                   });
    if (foreign.empty() || !is_loaded_) co_return;
    const Offset offset = client_->pick(foreign).first;
    Acknowledgements acknowledgements = choose_acknowledgements(*session, false);
    acknowledgements[offset] = wire::AcknowledgeType::accept;
    const ErrorCode error = co_await send(session, session->epoch++, topics_with(acknowledgements));
    client_->expect_refusal(error, kShareAcknowledgement,
                            fmt::format("an acknowledgement of offset {} without its lock", offset));
  }

  env::Task<> skip_epoch(Session* session) {
    const ErrorCode error =
        co_await send(session, session->epoch + 1, topics_with(choose_acknowledgements(*session, false)));
    client_->expect(error, {ErrorCode::invalid_share_session_epoch}, kShareAcknowledgement,
                    "a request that skips a session epoch");
  }

  env::Task<> close(Session* session) {
    const Instant sent = client_->now();
    const Acknowledgements acknowledgements = choose_acknowledgements(*session, false);
    const ErrorCode error = co_await send(session, wire::kClosesShareSession, topics_with(acknowledgements));
    note_acknowledged(acknowledgements, error, sent);
    for (auto& [offset, record] : records_)
      if (record.holder == session->member_id) unlock(record);
    session->epoch = wire::kOpensShareSession;
  }

  env::Task<> delete_records() {
    log_start_ = std::max(log_start_, client_->pick(records_).first);
    for (auto& [offset, record] : records_) {
      if (offset >= log_start_) break;
      record.is_deleted = true;
      unlock(record);
    }
    co_await log_.delete_records(log_start_);
  }

  ProbeClient* client_;
  std::string group_;
  ShareGroupConfig config_;
  ProbeLog log_;
  TopicPartition coordinator_;
  std::map<Offset, Record> records_;
  std::array<Session, 3> sessions_;
  std::uint64_t connection_ = 0;  // of the sessions
  int members_ = 0;
  bool is_loaded_ = false;  // the leader has delivered a record in these sessions
  Offset log_start_ = 0;    // of the current leader, at least
};

}  // namespace

std::unique_ptr<Model> make_share_partition_model(const ModelOptions& options) {
  return std::make_unique<SharePartitionModel>(options);
}

}  // namespace ordeal::probes
