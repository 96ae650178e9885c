#include "simulator/trial/topic_probe.h"

#include <fmt/format.h>

#include "broker/wire/messages/fetch.h"
#include "broker/wire/messages/group_offsets.h"
#include "broker/wire/messages/produce.h"
#include "broker/wire/messages/share_groups.h"
#include "broker/wire/record_batch.h"
#include "simulator/trial/liveness.h"

namespace ordeal::sim {
namespace {

constexpr int kTopicProbeClient = 98;
constexpr PartitionId kPartitionsMax = 3;
constexpr Duration kRequestTimeout = 1500ms;
constexpr Duration kProbeInterval = 300ms;
constexpr Duration kSettleWithin = 30s;
constexpr auto kGroupKind = client::NativeCoordinator::Kind::group;
constexpr const char* kOffsetsGroup = "probe-offsets";
constexpr const char* kConsumerGroup = "probe-consumers";
constexpr const char* kShareGroup = "probe-shares";
constexpr const char* kMemberId = "probe-member";

TopicPartition probed(PartitionId partition = 0) { return {std::string(kRecreatedTopic), partition}; }

bool is_whole_topic(const std::vector<wire::PartitionsOfTopic>& assigned, const meta::TopicPtr& topic) {
  if (!topic) return assigned.empty();
  return assigned.size() == 1 && assigned[0].topic_id == topic->id &&
         assigned[0].partitions.size() == topic->partitions.size();
}

}  // namespace

TopicProbe::TopicProbe(SimCluster& cluster)
    : cluster_(&cluster),
      env_(&cluster.world().add_client(client_host(kTopicProbeClient))),
      client_(*env_,
              {.bootstrap = cluster.bootstrap(), .client_id = "topic-probe", .request_timeout = kRequestTimeout}),
      offsets_(client_, kGroupKind, kOffsetsGroup),
      consumer_{{client_, kGroupKind, kConsumerGroup}},
      sharer_{{client_, kGroupKind, kShareGroup}} {
  client_.want_topic(probed().topic);
}

Instant TopicProbe::deadline() const { return env_->scheduler.now() + kRequestTimeout; }

// Requests fail under faults, and every step tolerates that. finish() requires that they succeed in the end.
template <class Request>
env::Task<> TopicProbe::heartbeat(Member* member, Request request) {
  while (heartbeating_) {
    request.member_epoch = member->epoch;
    if constexpr (requires { request.topic_partitions; }) request.topic_partitions = member->assigned;
    const auto response = co_await member->coordinator.call(request, deadline());
    if (const auto& body = response.body; body && body->error_code == wire::ErrorCode::none) {
      member->epoch = body->member_epoch;
      if (body->assignment) member->assigned = body->assignment->topic_partitions;
    } else if (body && wire::is_retriable(body->error_code)) {
      member->coordinator.forget_if_moved(body->error_code, response.node);
    } else if (body) {
      member->epoch = wire::kJoinEpoch;
      member->assigned.clear();
    }
    co_await env_->scheduler.sleep_for(kProbeInterval);
  }
}

Status TopicProbe::start() {
  wire::ConsumerGroupHeartbeatRequest consumer{.group_id = kConsumerGroup, .member_id = kMemberId};
  consumer.rebalance_timeout_ms = 10'000;
  consumer.subscribed_topic_regex = probed().topic + ".*";
  wire::ShareGroupHeartbeatRequest sharer{.group_id = kShareGroup, .member_id = kMemberId};
  sharer.subscribed_topic_names = {probed().topic};
  env_->scheduler.spawn(heartbeat(&consumer_, std::move(consumer)), "probe consumer");
  env_->scheduler.spawn(heartbeat(&sharer_, std::move(sharer)), "probe sharer");
  if (!cluster_->wait_until([this] { return consumer_.epoch > 0 && sharer_.epoch > 0; }, kSettleWithin))
    return fail(Errc::timed_out, "the members of the topic probe did not join their groups");
  env_->scheduler.spawn(recreate(), "recreate");
  return {};
}

env::Task<> TopicProbe::recreate() {
  while (recreating_) {
    const bool created = co_await create();
    for (std::int64_t left = created ? env_->random.between(1, 12) : 0; left > 0 && recreating_; --left) {
      co_await produce();
      co_await fetch();
      co_await commit();
      co_await env_->scheduler.sleep_for(kProbeInterval);
    }
    if (recreating_) co_await remove(created);
    co_await env_->scheduler.sleep_for(1ms * one_of(env_->random, {1, 50, 1000}));
  }
}

env::Task<bool> TopicProbe::create() {
  wire::CreateTopicsRequest request{.timeout_ms = kRequestTimeout / 1ms};
  request.topics.push_back({probed().topic, static_cast<PartitionId>(env_->random.between(1, kPartitionsMax)), -1});
  const auto response = co_await client_.call_any(std::move(request), deadline());
  if (!response || response->topics.at(0).error_code != wire::ErrorCode::none) co_return false;
  const Uuid id = response->topics[0].topic_id;
  if (std::ranges::count(ids_, id) > 0)
    violations_.push_back({"UniqueTopicId", "two topics got the id " + id.to_string(), cluster_->world().now()});
  ids_.push_back(id);
  first_value_ = next_value_;
  (void)co_await client_.refresh(deadline());
  co_return true;
}

env::Task<> TopicProbe::remove(bool by_id) {
  wire::DeleteTopicsRequest request{.timeout_ms = kRequestTimeout / 1ms};
  auto& topic = request.topics.emplace_back();
  if (by_id)
    topic.topic_id = ids_.back();
  else
    topic.name = probed().topic;
  (void)co_await client_.call_any(std::move(request), deadline());
}

env::Task<> TopicProbe::produce() {
  const auto leader = co_await client_.leader_of(probed(), deadline());
  if (!leader) co_return;
  const std::int64_t value = next_value_++;
  wire::BatchBuilder batch;
  const std::string text = std::to_string(value);
  batch.append(env_->scheduler.wall_ms(), as_bytes(text), as_bytes(text));
  wire::ProduceRequest request{.acks = -1, .timeout_ms = kRequestTimeout / 1ms};
  request.topic_data.emplace_back(probed().topic).partition_data.push_back({0, Slice::own(batch.build())});
  const auto response = co_await client_.call(leader->node, std::move(request), deadline(), 12);
  if (response && response->responses.at(0).partition_responses.at(0).error_code == wire::ErrorCode::none)
    acknowledged_.insert(value);
  else
    client_.mark_stale(probed(), leader->node);
}

env::Task<> TopicProbe::fetch() {
  const auto leader = co_await client_.leader_of(probed(), deadline());
  if (!leader) co_return;
  wire::FetchRequest request;
  request.topics.push_back({.topic_id = ids_.back(), .partitions = {{.partition_max_bytes = 1 << 20}}});
  const auto response = co_await client_.call(leader->node, std::move(request), deadline());
  if (!response || response->responses.empty()) co_return;
  const Slice records = response->responses[0].partitions.at(0).records.value_or(Slice{});
  wire::BatchIterator batches(records.view);
  while (const std::optional<wire::BatchView> batch = batches.next()) {
    auto reader = wire::RecordReader::open(*batch);
    for (wire::Record record; reader && batch->crc_ok() && reader->next(record).value_or(false);) {
      const ByteView value = record.value.value_or(ByteView{});
      require_current(std::stoll(std::string(value.begin(), value.end())), "a record");
    }
  }
}

env::Task<> TopicProbe::commit() {
  const std::int64_t value = next_value_++;
  wire::OffsetCommitRequest request{.group_id = kOffsetsGroup};
  request.topics.emplace_back(probed().topic).partitions.push_back({0, value});
  const auto response = co_await offsets_.call(std::move(request), deadline(), 9);
  if (!response.body) co_return;
  const wire::ErrorCode error = response.body->topics.at(0).partitions.at(0).error_code;
  offsets_.forget_if_moved(error, response.node);
  if (error == wire::ErrorCode::none) acknowledged_.insert(value);
}

env::Task<std::optional<std::int64_t>> TopicProbe::committed() {
  wire::OffsetFetchRequest request{.group_id = kOffsetsGroup};
  request.topics.emplace().push_back({probed().topic, {0}});
  for (const Instant until = env_->scheduler.now() + kSettleWithin; env_->scheduler.now() < until;) {
    const auto response = co_await offsets_.call(request, deadline(), 7);
    if (const auto& body = response.body; body && body->error_code == wire::ErrorCode::none)
      co_return body->topics.at(0).partitions.at(0).committed_offset;
    offsets_.forget(response.node);
    co_await env_->scheduler.sleep_for(kProbeInterval);
  }
  co_return std::nullopt;
}

void TopicProbe::require_current(std::int64_t value, std::string_view what) {
  if (value >= first_value_ || acknowledged_.erase(value) == 0 || !violations_.empty()) return;
  const std::string text = fmt::format("the re-created topic {} has {} of a deleted topic", kRecreatedTopic, what);
  violations_.push_back({"DeletedTopicGone", text, cluster_->world().now()});
}

std::optional<Violation> TopicProbe::unsettled() {
  const meta::ImagePtr image = cluster_->newest_image();
  if (!image) return std::nullopt;  // another invariant reports that
  const meta::TopicPtr topic = image->topic(kRecreatedTopic);
  const Instant now = cluster_->world().now();
  for (const NodeId node : cluster_->world().nodes())
    for (PartitionId partition = 0; partition < kPartitionsMax; ++partition)
      if (const auto replica = cluster_->status(node, probed(partition));
          replica && (!topic || replica->topic_id != topic->id))
        return Violation{"DeletedTopicGone", fmt::format("node {} still has a replica of a deleted topic", node), now};
  for (const auto& [member, group] : {std::pair(&consumer_, kConsumerGroup), std::pair(&sharer_, kShareGroup)})
    if (member->epoch <= 0 || !is_whole_topic(member->assigned, topic))
      return Violation{"AssignmentFollowsTopic",
                       fmt::format("the only member of {} lacks the current partitions of {}, or has others", group,
                                   kRecreatedTopic),
                       now};
  return std::nullopt;
}

void TopicProbe::finish(bool offsets_durable) {
  if (offsets_durable) {
    if (auto found = await_none(*cluster_, kSettleWithin, [this] { return unsettled(); }))
      violations_.push_back(*found);
    const meta::ImagePtr image = cluster_->newest_image();
    const meta::TopicPtr topic = image ? image->topic(kRecreatedTopic) : nullptr;
    if (topic && !ids_.empty() && topic->id == ids_.back()) {
      const auto offset =
          cluster_->result_of(*env_, committed(), "probe offset", 2 * kSettleWithin).value_or(std::nullopt);
      if (offset)
        require_current(*offset, "a committed offset");
      else
        violations_.push_back(
            {"NoProgress", "no coordinator serves the topic probe's offsets", cluster_->world().now()});
    }
  }
  heartbeating_ = false;
}

}  // namespace ordeal::sim
