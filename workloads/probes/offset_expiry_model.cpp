// The expiry of committed offsets. `offsets.retention.minutes` is longer than most simulations, so the commits carry a
// retention time of their own (OffsetCommit versions 2 to 4). An offset must not expire early, nor while a member
// subscribes to its topic, and must expire otherwise.
#include <algorithm>

#include "broker/base/check.h"
#include "broker/base/config_groups.h"
#include "broker/wire/consumer_protocol.h"
#include "broker/wire/messages/consumer_groups.h"
#include "broker/wire/messages/group_offsets.h"
#include "broker/wire/messages/groups.h"
#include "workloads/probes/admin.h"
#include "workloads/probes/classic_member.h"
#include "workloads/probes/model.h"

namespace ordeal::probes {
namespace {

constexpr const char* kOffsetExpiry = "OffsetExpiry";
constexpr const char* kSubscribedTopic = "probe-expiry-subscribed";
constexpr const char* kUnsubscribedTopic = "probe-expiry-other";
constexpr PartitionId kExpiryPartitions = 2;
constexpr Duration kClassicSession = 10s;

class OffsetExpiryModel final : public Model {
 public:
  explicit OffsetExpiryModel(const ModelOptions& options) : client_(options.client), group_(options.name) {}

  env::Task<> begin() override {
    for (const char* topic : {kSubscribedTopic, kUnsubscribedTopic})
      co_await ensure_topic(client_, topic, kExpiryPartitions, 1);
    coordinator_ = co_await find_coordinator(client_, kOffsetsTopic, group_);
  }

  env::Task<> observe() override {
    if (client_->locate(coordinator_)) note_new_coordinator();
    if (member_) co_await heartbeat();
    co_await compare();
  }

  // Most steps only let time pass.
  env::Task<> step() override {
    const std::uint64_t choice = client_->random().below(40);
    const bool may_commit = !member_ || (member_->is_classic && member_->is_stable);
    if (may_commit && choice < 6) co_return co_await commit();
    if (may_commit && choice < 8) co_return co_await join();
    if (member_ && !member_->is_stable && choice < 4) co_return co_await sync();
    if (member_ && choice == 8) co_return co_await leave();
  }

  [[nodiscard]] Instant valid_until() const override {
    return member_ ? member_->heard + earliest(member_->session) : kForever;
  }

  [[nodiscard]] std::vector<TopicPartition> partitions() const override { return {coordinator_}; }

 private:
  struct Committed {
    Offset offset = kNoOffset;
    Instant safe_until = kForever;
    Instant expired_by = kForever;
    bool is_in_use = false;  // a member subscribed to its topic before it could expire
  };
  struct Member {
    bool is_classic = false;
    Duration session{};
    Instant heard{};  // a member of a classic group also has to finish its rebalance within the session
    std::string id;
    std::int32_t epoch = 0;
    bool is_stable = false;
  };

  // The expiry time is absolute, and the clocks of two brokers differ.
  void note_new_coordinator() {
    for (auto& [at, committed] : committed_)
      if (committed.safe_until != kForever) committed = {committed.offset, Instant{}, kForever, committed.is_in_use};
    if (member_ && !member_->is_stable) member_->heard = client_->now() - member_->session;  // it was not persisted
  }

  env::Task<> commit() {
    const TopicPartition at{client_->one_in(2) ? kSubscribedTopic : kUnsubscribedTopic,
                            static_cast<PartitionId>(client_->random().below(kExpiryPartitions))};
    if (committed_.contains(at) && !client_->one_in(4)) co_return;
    const Duration retention = 1ms * client_->random().between(1000, 3000);
    const bool expires = !client_->one_in(4);
    wire::OffsetCommitRequest request{.group_id = group_, .retention_time_ms = expires ? retention / 1ms : -1};
    if (member_)
      std::tie(request.member_id, request.generation_id_or_member_epoch) = std::pair(member_->id, member_->epoch);
    request.topics.push_back({at.topic, {}, {{at.partition, ++last_offset_}}});
    const Instant sent = client_->now();
    const auto response = co_await client_->call(coordinator_, std::move(request), client_->version(2, 4));
    client_->expect_success(response.topics.at(0).partitions.at(0).error_code, kOffsetExpiry, "OffsetCommit");
    committed_[at] = expires ? Committed{last_offset_, sent + earliest(retention), client_->now() + latest(retention)}
                             : Committed{last_offset_};
    note_subscription();
  }

  void note_subscription() {
    for (auto& [at, committed] : committed_)
      committed.is_in_use |= member_ && at.topic == kSubscribedTopic && client_->now() < committed.safe_until;
  }

  // A classic member that joins again begins a rebalance, which lasts until sync().
  env::Task<> join() {
    const Instant sent = client_->now();
    if (member_ || client_->one_in(2)) {
      constexpr auto kTimeoutMs = static_cast<std::int32_t>(kClassicSession / 1ms);
      wire::JoinGroupRequest request{group_, kTimeoutMs, kTimeoutMs, member_ ? member_->id : "", {}, "consumer"};
      request.protocols.push_back({"range", Slice::own(wire::encode_subscription({{kSubscribedTopic}}))});
      const auto response = co_await client_->call(coordinator_, std::move(request), 3);
      client_->expect_unless_faulty(response.error_code != ErrorCode::rebalance_in_progress,
                                    "the conversion to a classic group was not written");
      client_->expect_success(response.error_code, kOffsetExpiry, "JoinGroup");
      member_ = {true, kClassicSession, sent, response.member_id, response.generation_id};
    } else {
      member_ = {false, consumer_group_config(client_->config(), {}).session_timeout, sent, group_ + "-member"};
      co_await send_heartbeat(0);
    }
    note_subscription();
  }

  env::Task<> sync() {
    Member& member = the_member();
    const wire::SyncGroupRequest request{group_, member.epoch, member.id};
    const auto response = co_await client_->call(coordinator_, request, client_->version(0, 2));
    client_->expect_success(response.error_code, kOffsetExpiry, "SyncGroup");
    member.is_stable = true;
    unused_since_ = client_->now();
  }

  env::Task<> send_heartbeat(std::int32_t epoch) {
    Member& member = the_member();
    wire::ConsumerGroupHeartbeatRequest request{.group_id = group_, .member_id = member.id, .member_epoch = epoch};
    request.rebalance_timeout_ms = 60'000;
    request.subscribed_topic_names = {kSubscribedTopic};
    request.topic_partitions.emplace();
    const auto response = co_await client_->call(coordinator_, std::move(request), 1);
    client_->expect_success(response.error_code, kOffsetExpiry, "ConsumerGroupHeartbeat");
    member.epoch = response.member_epoch;
    member.is_stable = true;
  }

  env::Task<> heartbeat() {
    Member& member = the_member();
    if (!member.is_stable) co_return;
    const Instant sent = client_->now();
    if (member.is_classic) {
      const ErrorCode error = co_await classic_heartbeat(client_, coordinator_, group_, member.id, member.epoch);
      client_->expect_success(error, kOffsetExpiry, "Heartbeat");
    } else {
      co_await send_heartbeat(member.epoch);
    }
    member.heard = sent;
  }

  env::Task<> leave() {
    if (the_member().is_classic) {
      const wire::LeaveGroupRequest request{group_, the_member().id};
      const auto response = co_await client_->call(coordinator_, request, client_->version(0, 2));
      client_->expect_success(response.error_code, kOffsetExpiry, "LeaveGroup");
    } else {
      co_await send_heartbeat(wire::kLeaveEpoch);
    }
    member_.reset();
    for (auto& [at, committed] : committed_) committed.is_in_use = false;
    unused_since_ = client_->now();
  }

  [[nodiscard]] bool is_overdue(const TopicPartition& at, const Committed& committed) const {
    if (committed.expired_by == kForever || (member_ && (!member_->is_stable || at.topic == kSubscribedTopic)))
      return false;
    const Duration check_interval = client_->config().groups.offsets_retention_check_interval;
    return client_->now() > std::max(committed.expired_by, unused_since_) + 2 * latest(check_interval);
  }

  env::Task<> compare() {
    const wire::OffsetFetchRequest request{.groups = {{.group_id = group_}}};
    const auto response = co_await client_->call(coordinator_, request, 8);
    client_->expect_success(response.groups.at(0).error_code, kOffsetExpiry, "OffsetFetch");
    std::map<TopicPartition, Offset> stored;
    for (const auto& topic : response.groups[0].topics) {
      for (const auto& one : topic.partitions) {
        client_->expect_success(one.error_code, kOffsetExpiry, "OffsetFetch for " + topic.name);
        stored[{topic.name, one.partition_index}] = one.committed_offset;
      }
    }
    for (const auto& [at, offset] : stored)
      require(committed_.contains(at) && committed_.at(at).offset == offset, kOffsetExpiry,
              fmt::format("the replaced or expired offset {} of {} is back", offset, at.to_string()));
    for (const auto& [at, committed] : std::map(committed_)) {
      require(stored.contains(at) || (!committed.is_in_use && client_->now() >= committed.safe_until), kOffsetExpiry,
              fmt::format("the offset of {} expired {}", at.to_string(),
                          committed.is_in_use ? "while a member subscribes to its topic" : "early"));
      if (!is_overdue(at, committed)) continue;
      client_->expect_unless_faulty(!stored.contains(at), "an unused offset did not expire");
      committed_.erase(at);
    }
  }

  Member& the_member() {
    ORDEAL_CHECK(member_.has_value());
    return *member_;
  }

  ProbeClient* client_;
  std::string group_;
  TopicPartition coordinator_;
  std::map<TopicPartition, Committed> committed_;
  std::optional<Member> member_;
  Instant unused_since_{};  // the last change of the group that may let more offsets expire
  Offset last_offset_ = 0;
};

}  // namespace

std::unique_ptr<Model> make_offset_expiry_model(const ModelOptions& options) {
  return std::make_unique<OffsetExpiryModel>(options);
}

}  // namespace ordeal::probes
