// Transactions over two partitions and a group's offsets: atomicity, retries, timeouts and the fencing of zombies.
#include <algorithm>

#include "broker/wire/messages/producer_id.h"
#include "broker/wire/messages/transactions.h"
#include "broker/wire/messages/txn_admin.h"
#include "broker/wire/messages/txn_markers.h"
#include "workloads/probes/admin.h"
#include "workloads/probes/group.h"
#include "workloads/probes/model.h"
#include "workloads/probes/records.h"

namespace ordeal::probes {
namespace {

constexpr const char* kTxnResponses = "TxnResponses";
constexpr const char* kTxnFencing = "TxnFencing";
constexpr const char* kTxnVisibility = "TxnVisibility";
constexpr Duration kShortTransaction = 1500ms;
constexpr Duration kMarkersWithin = 4s;

class TransactionModel final : public Model {
 public:
  explicit TransactionModel(const ModelOptions& options)
      : client_(options.client),
        name_(options.name),
        is_v2_(options.transaction_version >= 2),
        ids_(options.transactional_ids),
        timeout_(client_->one_in(3) && client_->has_short_timers() ? kShortTransaction : 8s),
        offsets_(*client_, name_),
        logs_{{{{*client_, {topic_, 0}}}, {{*client_, {topic_, 1}}}}} {}

  env::Task<> begin() override {
    ConfigMap configs{{"segment.bytes", "1024"}};
    if (client_->one_in(2) && client_->is_ordeal())  // Kafka removes markers that an absent replica has not seen
      configs.insert(
          {{"cleanup.policy", "compact"}, {"min.cleanable.dirty.ratio", "0.01"}, {"delete.retention.ms", "1500"}});
    co_await ensure_topic(client_, topic_, 2, 3, configs);
    co_await offsets_.find_coordinator();
    while (!ids_->empty()) {  // aborts what earlier models have left open
      Producer earlier{.id = *ids_->begin()};
      earlier.coordinator = co_await find_coordinator(client_, kTransactionTopic, earlier.id);
      co_await request_epoch(&earlier, {});
      ids_->erase(earlier.id);
      client_->forget(earlier.coordinator);
    }
    for (PartitionId number = 0; Producer& producer : producers_) {
      producer.id = fmt::format("{}-{}", name_, number);
      producer.input = {topic_, number++};
      producer.coordinator = co_await find_coordinator(client_, kTransactionTopic, producer.id);
      ids_->insert(producer.id);
      co_await restart(&producer);
    }
  }

  env::Task<> observe() override {
    for (const TopicPartition& at : partitions()) client_->locate(at);
    for (Log& log : logs_) co_await compare_stable_offset(&log);
    co_await offsets_.compare();
  }

  env::Task<> step() override {
    Producer* producer = &client_->pick(producers_);
    const std::uint64_t choice = client_->random().below(20);
    if (choice < 6) return write(producer, &client_->pick(logs_));
    // A transaction that hangs in the offsets topic would stop its compaction for all groups.
    if (choice < 8 && !client_->is_guest()) return commit_offset(producer);
    if (choice < 12 && producer->is_open) return end_while_read(producer, client_->random().chance(2, 3));
    if (choice == 11 && is_v2_) return end(producer, false);  // of an empty transaction
    if (choice == 12) return producer->is_open || client_->one_in(2) ? restart(producer) : bump_epoch(producer);
    if (choice == 13 && timeout_ == kShortTransaction && client_->one_in(3)) return time_out(producer);
    if (choice == 14 && client_->one_in(2)) return send_late_marker(producer, &client_->pick(logs_));
    if (choice == 15) return compare_description(producer);
    if (choice > 16 && !producer->fenced.empty()) return act_as_zombie(producer, client_->pick(producer->fenced));
    return read(&client_->pick(logs_));
  }

  [[nodiscard]] Instant valid_until() const override {
    Instant until = kForever;
    for (const Producer& producer : producers_) {
      until = std::min(until, producer.id_kept_until);
      if (producer.since)
        until = std::min(until, *producer.since + earliest(producer.is_open ? timeout_ : id_expiration()));
    }
    return until;
  }

  [[nodiscard]] std::vector<TopicPartition> partitions() const override {
    return {logs_[0].requests.at(), logs_[1].requests.at(), offsets_.coordinator(), producers_[0].coordinator,
            producers_[1].coordinator};
  }

 private:
  struct Identity {
    ProducerId id = kNoProducerId;
    ProducerEpoch epoch = -1;
    bool operator==(const Identity&) const = default;
  };
  struct Log {
    ProbeLog requests;
    std::map<Offset, ProbeRecord> committed;
  };
  struct Producer {
    std::string id;
    TopicPartition coordinator;
    TopicPartition input;  // for which it commits offsets
    Identity identity;
    std::vector<Identity> fenced;
    bool is_open = false;
    std::optional<Instant> since;                         // its transaction began or ended no earlier
    Instant id_kept_until = kForever;                     // until the request that opens its transaction has arrived
    std::array<std::vector<ProbeRecord>, 2> uncommitted;  // by partition
  };

  static std::vector<ProbeRecord>& uncommitted_in(Producer& producer, const Log& log) {
    return producer.uncommitted.at(static_cast<std::size_t>(log.requests.at().partition));
  }

  [[nodiscard]] Duration id_expiration() const { return 1ms * client_->config().transactions.id_expiration_ms; }

  void note_open(Producer* producer) {
    if (std::exchange(producer->is_open, true)) return;
    if (const auto idle_since = std::exchange(producer->since, client_->now()))
      producer->id_kept_until = *idle_since + earliest(id_expiration());
  }

  void note_end(Producer* producer, bool is_commit) {
    for (Log& log : logs_)
      for (const ProbeRecord& record : std::exchange(uncommitted_in(*producer, log), {}))
        if (is_commit) log.committed[record.offset] = record;
    offsets_.end_transaction(producer->input, is_commit);
    producer->is_open = false;
  }

  // Repeats the request while the coordinator is writing markers.
  template <class Request>
  env::Task<typename Request::Response> call_coordinator(const Producer* producer, Request request,
                                                         std::int16_t version) {
    const Instant until = client_->now() + kMarkersWithin;
    auto response = co_await client_->call(producer->coordinator, request, version);
    while (response.error_code == ErrorCode::concurrent_transactions && client_->now() < until) {
      co_await client_->sleep(15ms);
      response = co_await client_->call(producer->coordinator, request, version);
    }
    client_->expect_unless_faulty(response.error_code != ErrorCode::concurrent_transactions,
                                  std::string(Request::kName) + " found the previous transaction unfinished");
    co_return response;
  }

  env::Task<wire::InitProducerIdResponse> init(const Producer* producer, Identity claimed) {
    const wire::InitProducerIdRequest request{producer->id, static_cast<std::int32_t>(timeout_ / 1ms), claimed.id,
                                              claimed.epoch};
    return call_coordinator(producer, request, client_->version(4, 5));
  }

  env::Task<Identity> request_epoch(const Producer* producer, Identity claimed) {
    const auto response = co_await init(producer, claimed);
    client_->expect_success(response.error_code, kTxnResponses, "InitProducerId of " + producer->id);
    co_return Identity{response.producer_id, response.producer_epoch};
  }

  void advance(Producer* producer, Identity next, Instant since) {
    const Identity last = std::exchange(producer->identity, next);
    require(next.id != last.id || next.epoch > last.epoch, kTxnFencing,
            fmt::format("{} went from epoch {} to {}", producer->id, last.epoch, next.epoch));
    producer->since = since;
  }

  // A new instance aborts the open transaction and fences its predecessor.
  env::Task<> restart(Producer* producer) {
    const Instant sent = client_->now();
    if (producer->since) producer->fenced.push_back(producer->identity);
    const Identity next = co_await request_epoch(producer, Identity());
    note_end(producer, false);
    advance(producer, next, sent);
  }

  env::Task<> bump_epoch(Producer* producer) {
    const Instant sent = client_->now();
    const Identity next = co_await request_epoch(producer, producer->identity);
    const Identity again = co_await request_epoch(producer, producer->identity);
    require(again == next, kTxnResponses,
            fmt::format("a retry of InitProducerId returned epoch {} after {}", again.epoch, next.epoch));
    advance(producer, next, sent);
  }

  env::Task<ErrorCode> add_partition(const Producer* producer, Identity identity, TopicPartition at) {
    const wire::AddPartitionsToTxnRequest request{
        {}, producer->id, identity.id, identity.epoch, {{at.topic, {at.partition}}}};
    const auto response = co_await client_->call(producer->coordinator, request, 3);
    co_return response.results_by_topic_v3_and_below.at(0).results_by_partition.at(0).partition_error_code;
  }

  // A leader verifies a write with the coordinator in its own metadata, even if that one is deposed. A fenced epoch
  // must be refused regardless in transaction version 2, where every marker raises the epoch.
  void skip_if_coordinator_is_stale(const Producer& producer, Identity identity, const TopicPartition& at) const {
    if (client_->is_foreign() || (is_v2_ && identity != producer.identity)) return;
    const TopicPartition& coordinator = producer.coordinator;
    const Leader known = client_->existing_partition(coordinator, client_->view().leader_of(at).node).leader;
    if (known.epoch != client_->leader_epoch(coordinator)) throw Inconclusive{};
  }

  env::Task<ErrorCode> produce(Producer* producer, Identity identity, Log* log) {
    skip_if_coordinator_is_stale(*producer, identity, log->requests.at());
    std::vector<ProbeRecord>& uncommitted = uncommitted_in(*producer, *log);
    const std::vector<ProbeRecord> records{
        {0, fmt::format("{}-{}", name_, ++values_), client_->env().scheduler.wall_ms()}};
    const auto sequence = static_cast<std::int32_t>(identity == producer->identity ? uncommitted.size() : 0);
    const wire::BatchOptions options{
        .producer_id = identity.id, .producer_epoch = identity.epoch, .base_sequence = sequence, .transactional = true};
    const std::int16_t version = is_v2_ ? client_->version(12, 13) : client_->version(7, 11);
    const Produced produced = co_await log->requests.produce(encode_batch(records, options), version, producer->id);
    if (produced.error == ErrorCode::none)
      uncommitted.push_back(
          {produced.base_offset, records[0].value, records[0].timestamp, client_->leader_epoch(log->requests.at())});
    co_return produced.error;
  }

  env::Task<> write(Producer* producer, Log* log) {
    if (!is_v2_ && uncommitted_in(*producer, *log).empty()) {
      if (client_->one_in(4)) {
        const ErrorCode error = co_await produce(producer, producer->identity, log);
        client_->expect_refusal(error, kTxnFencing, "a write to a partition that is not in the transaction");
      }
      note_open(producer);
      const ErrorCode error = co_await add_partition(producer, producer->identity, log->requests.at());
      client_->expect_success(error, kTxnResponses, "AddPartitionsToTxn");
    }
    note_open(producer);
    const ErrorCode error = co_await produce(producer, producer->identity, log);
    client_->expect_success(error, kTxnResponses, "a write of " + producer->id);
    producer->id_kept_until = kForever;
  }

  env::Task<ErrorCode> send_offset(const Producer* producer, Identity identity, bool as_stranger = false) {
    skip_if_coordinator_is_stale(*producer, identity, offsets_.coordinator());
    const Offset offset = offsets_.next_offset();
    wire::TxnOffsetCommitRequest request{producer->id, name_, identity.id, identity.epoch};
    if (as_stranger) std::tie(request.generation_id, request.member_id) = std::pair(1, "stranger");
    request.topics.push_back({producer->input.topic, {{producer->input.partition, offset}}});
    const auto response = co_await client_->call(offsets_.coordinator(), std::move(request),
                                                 is_v2_ ? client_->version(5, 5) : client_->version(3, 4));
    const ErrorCode error = response.topics.at(0).partitions.at(0).error_code;
    if (error == ErrorCode::none) offsets_.stage(producer->input, offset);
    co_return error;
  }

  env::Task<> commit_offset(Producer* producer) {
    note_open(producer);
    if (!is_v2_) {
      const wire::AddOffsetsToTxnRequest request{producer->id, producer->identity.id, producer->identity.epoch, name_};
      const auto response = co_await call_coordinator(producer, request, 3);
      client_->expect_success(response.error_code, kTxnResponses, "AddOffsetsToTxn");
    }
    ErrorCode error = co_await send_offset(producer, producer->identity);
    client_->expect_success(error, kTxnResponses, "TxnOffsetCommit");
    producer->id_kept_until = kForever;
    if (client_->one_in(4)) {
      error = co_await send_offset(producer, producer->identity, true);
      client_->expect_refusal(error, kTxnFencing, "TxnOffsetCommit for a member that is not in the group");
    } else if (client_->one_in(4)) {
      error = co_await offsets_.commit(Committer(), producer->input);
      client_->expect_success(error, kTxnResponses, "OffsetCommit during a transaction");
    } else if (client_->one_in(4)) {
      co_await offsets_.delete_offset(producer->input, false);
    }
  }

  // The marker of the previous transaction has the epoch of the open one in version 2, and an older one in version 1.
  env::Task<> send_late_marker(Producer* producer, Log* log) {
    const auto epoch = static_cast<ProducerEpoch>(producer->identity.epoch - (is_v2_ ? 0 : 1));
    if (uncommitted_in(*producer, *log).empty() || epoch < 0) co_return;
    if (client_->is_guest() || client_->is_foreign() || !client_->offers("WriteTxnMarkers", 2)) co_return;
    const TopicPartition& at = log->requests.at();
    const wire::WriteTxnMarkersRequest request{{{producer->identity.id,
                                                 epoch,
                                                 client_->one_in(2),
                                                 {{at.topic, {at.partition}}},
                                                 client_->leader_epoch(producer->coordinator),
                                                 static_cast<std::int8_t>(is_v2_ ? 2 : 1)}}};
    const auto response = co_await client_->call(at, request, 2);
    client_->expect_refusal(response.markers.at(0).topics.at(0).partitions.at(0).error_code, kTxnFencing,
                            "a late marker of the previous transaction");
  }

  env::Task<wire::EndTxnResponse> send_end(const Producer* producer, Identity identity, bool is_commit) {
    const wire::EndTxnRequest request{producer->id, identity.id, identity.epoch, is_commit};
    return call_coordinator(producer, request, is_v2_ ? client_->version(5, 5) : client_->version(2, 4));
  }

  // The retry succeeds only when all markers are written.
  env::Task<> end(Producer* producer, bool is_commit) {
    const Instant sent = client_->now();
    const Identity identity = producer->identity;
    const auto first = co_await send_end(producer, identity, is_commit);
    client_->expect_success(first.error_code, kTxnResponses, "EndTxn of " + producer->id);
    note_end(producer, is_commit);
    producer->since = sent;
    if (client_->one_in(4)) {
      const auto opposite = co_await send_end(producer, identity, !is_commit);
      client_->expect_refusal(opposite.error_code, kTxnFencing, "a second EndTxn with the opposite outcome");
    }
    const auto again = co_await send_end(producer, identity, is_commit);
    client_->expect_success(again.error_code, kTxnResponses, "a retry of EndTxn");
    require(again.producer_id == first.producer_id && again.producer_epoch == first.producer_epoch, kTxnResponses,
            "a retry of EndTxn returned another producer id or epoch");
    if (client_->one_in(4)) {
      const ErrorCode error = co_await produce(producer, identity, &client_->pick(logs_));
      client_->expect_refusal(error, kTxnFencing, "a write after the end of its transaction");
    }
    // In version 1, only a new epoch keeps a late marker from ending the next transaction (KAFKA-17754).
    if (!is_v2_) co_return co_await bump_epoch(producer);
    const Identity next{first.producer_id, first.producer_epoch};
    advance(producer, next, sent);
  }

  env::Task<> time_out(Producer* producer) {
    for (Producer& other : producers_)
      if (other.is_open) co_await end(&other, true);
    Log* log = &client_->pick(logs_);
    co_await write(producer, log);
    const Instant began = std::exchange(producer->since, std::nullopt).value_or(Instant{});
    const Offset first = uncommitted_in(*producer, *log).front().offset;
    Offset stable = first;
    while (stable <= first && client_->now() <= began + latest(timeout_) + kMarkersWithin) {
      co_await client_->sleep(200ms);
      stable = (co_await log->requests.list_offset(wire::kLatestTimestamp, true)).offset;
    }
    client_->expect_unless_faulty(stable > first, "a transaction was not aborted after its timeout");
    require(client_->now() >= began + earliest(timeout_), kTxnResponses,
            "a transaction was aborted before its timeout");
    note_end(producer, false);
    producer->since = began;
    const auto response = co_await send_end(producer, producer->identity, true);
    client_->expect_refusal(response.error_code, kTxnFencing, "a commit after the timeout");
    co_await (client_->is_ordeal() ? bump_epoch(producer) : restart(producer));  // Kafka 4.0 fences the producer
  }

  env::Task<> act_as_zombie(Producer* producer, Identity zombie) {
    const std::uint64_t choice = client_->random().below(5);
    ErrorCode error = ErrorCode::none;
    if (choice == 0) {
      error = co_await produce(producer, zombie, &client_->pick(logs_));
    } else if (choice == 1) {
      if (client_->is_guest()) co_return;
      error = co_await send_offset(producer, zombie);
    } else if (choice == 2) {
      error = (co_await send_end(producer, zombie, client_->one_in(2))).error_code;
    } else if (choice == 3 || producer->is_open) {  // as in Kafka, any InitProducerId aborts an open transaction
      error = co_await add_partition(producer, zombie, logs_[0].requests.at());
    } else {
      error = (co_await init(producer, zombie)).error_code;
    }
    constexpr std::array kRequests{"Produce", "TxnOffsetCommit", "EndTxn", "AddPartitionsToTxn", "InitProducerId"};
    client_->expect_refusal(
        error, kTxnFencing,
        fmt::format("{} of {} in the fenced epoch {}", kRequests.at(choice), producer->id, zombie.epoch));
  }

  // What the tools for hanging transactions show (KIP-664).
  env::Task<> compare_description(Producer* producer) {
    if (!client_->offers("DescribeTransactions") || !client_->offers("ListTransactions")) co_return;
    const wire::DescribeTransactionsRequest describe{{producer->id}};
    const auto described = (co_await client_->call(producer->coordinator, describe, 0)).transaction_states.at(0);
    client_->expect_success(described.error_code, kTxnResponses, "DescribeTransactions");
    require(Identity(described.producer_id, described.producer_epoch) == producer->identity &&
                (described.transaction_state == "Ongoing") == producer->is_open,
            kTxnResponses,
            fmt::format("DescribeTransactions shows {} as {} in epoch {}", producer->id, described.transaction_state,
                        described.producer_epoch));
    wire::ListTransactionsRequest list;
    if (client_->one_in(2)) list.state_filters = {"Ongoing"};
    if (client_->one_in(2)) list.producer_id_filters = {client_->pick(producers_).identity.id};
    const bool is_expected = (list.state_filters.empty() || producer->is_open) &&
                             (list.producer_id_filters.empty() || list.producer_id_filters[0] == producer->identity.id);
    const auto listed = co_await client_->call(producer->coordinator, list, client_->version(0, 2));
    client_->expect_success(listed.error_code, kTxnResponses, "ListTransactions");
    const auto id_of = &wire::ListTransactionsResponse::TransactionState::transactional_id;
    require(std::ranges::count(listed.transaction_states, producer->id, id_of) == (is_expected ? 1 : 0), kTxnResponses,
            fmt::format("ListTransactions {} {}", is_expected ? "does not list" : "does not filter out", producer->id));
  }

  [[nodiscard]] Offset first_open_in(const Log& log) {
    Offset first = std::numeric_limits<Offset>::max();
    for (Producer& producer : producers_)
      if (const auto& records = uncommitted_in(producer, log); !records.empty())
        first = std::min(first, records[0].offset);
    return first;
  }

  // A late marker may still arrive, so the end of the log is read first.
  env::Task<> compare_stable_offset(Log* log) {
    const Offset end = (co_await log->requests.list_offset(wire::kLatestTimestamp)).offset;
    const Offset stable = (co_await log->requests.list_offset(wire::kLatestTimestamp, true)).offset;
    const Offset open = first_open_in(*log);
    require(stable <= open && stable >= std::min(open, end), kTxnVisibility,
            fmt::format("the last stable offset of {} is {} instead of {}", log->requests.at().to_string(), stable,
                        std::min(open, end)));
  }

  Fetched committed_in(const wire::FetchResponse::PartitionData& response, const Log& log, const std::string& request) {
    client_->expect_success(response.error_code, kTxnVisibility, request);
    Fetched fetched = decode_batches(response);
    require(fetched.next <= first_open_in(log), kTxnVisibility,
            fmt::format("{} passed the open transaction at {}", request, first_open_in(log)));
    for (const ProbeRecord& record : fetched.records)
      require(log.committed.contains(record.offset), kTxnVisibility,
              fmt::format("{} returned the aborted record at {}", request, record.offset));
    return fetched;
  }

  // A consumer waits at the start of the transaction while it ends.
  env::Task<> end_while_read(Producer* producer, bool is_commit) {
    Log& log = client_->pick(logs_);
    const std::vector<ProbeRecord>& records = uncommitted_in(*producer, log);
    if (records.empty() || records[0].offset != first_open_in(log)) co_return co_await end(producer, is_commit);
    const wire::FetchRequest::FetchPartition from{.fetch_offset = records[0].offset};
    auto pending = co_await log.requests.begin_fetch(from, true, true, 1);
    co_await end(producer, is_commit);
    const auto response = co_await log.requests.end_fetch(std::move(pending));
    committed_in(response, log, "a waiting read_committed fetch of " + log.requests.at().to_string());
  }

  env::Task<> read(Log* log) {
    if (log->committed.empty()) co_return;
    const Offset open = first_open_in(*log);
    wire::FetchRequest::FetchPartition from{
        .fetch_offset = client_->random().between(log->committed.begin()->first, log->committed.rbegin()->first)};
    auto expected = log->committed.lower_bound(from.fetch_offset);
    for (int left = 4; left > 0 && expected != log->committed.end() && expected->first < open; --left) {
      const auto response = co_await log->requests.fetch(from, true, true);
      const std::string request =
          fmt::format("a read_committed fetch of {} at offset {}", log->requests.at().to_string(), from.fetch_offset);
      const Fetched fetched = committed_in(response, *log, request);
      for (const ProbeRecord& record : fetched.records)
        if (expected != log->committed.end() && record == expected->second) ++expected;
      if (expected != log->committed.end())
        require(fetched.next != kNoOffset && expected->first >= fetched.next, kTxnVisibility,
                fmt::format("{} did not return the committed record at {}", request, expected->first));
      from.fetch_offset = fetched.next;
    }
  }

  ProbeClient* client_;
  std::string topic_ = client_->own_name("probe-transactions");
  std::string name_;
  bool is_v2_;
  std::set<std::string>* ids_;
  Duration timeout_;
  ProbeGroup offsets_;
  std::array<Log, 2> logs_;
  std::array<Producer, 2> producers_;
  std::int64_t values_ = 0;
};

}  // namespace

std::unique_ptr<Model> make_transaction_model(const ModelOptions& options) {
  return std::make_unique<TransactionModel>(options);
}

}  // namespace ordeal::probes
