// Heartbeats, share sessions and acknowledgements of the native client.
#include "workloads/client/native/sharer.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>

#include "broker/base/mark.h"
#include "broker/base/sample.h"
#include "broker/wire/messages/configs.h"
#include "broker/wire/messages/share_groups.h"
#include "broker/wire/record_batch.h"

namespace ordeal::client {
namespace {

constexpr Duration kAsideWithin = 1s;  // for heartbeats and metadata, which block fetches

std::string name_of(wire::ErrorCode code) { return std::string(wire::error_name(code)); }

template <class Topics>
auto& listed_under(Topics& topics, const Uuid& id) {
  const auto found = std::ranges::find(topics, id, &Topics::value_type::topic_id);
  return (found == topics.end() ? topics.emplace_back(id) : *found).partitions;
}

std::vector<wire::AcknowledgementBatch> batches_of(const std::map<Offset, wire::AcknowledgeType>& types) {
  std::vector<wire::AcknowledgementBatch> batches;
  for (const auto& [offset, type] : types) {
    if (batches.empty() || batches.back().last_offset + 1 != offset) batches.push_back({offset, offset, {}});
    batches.back().last_offset = offset;
    batches.back().acknowledge_types.push_back(type);
  }
  for (wire::AcknowledgementBatch& batch : batches) {
    auto& all = batch.acknowledge_types;
    if (std::ranges::min(all) == std::ranges::max(all)) all.resize(1);
  }
  return batches;
}

}  // namespace

env::Task<Result<std::vector<wire::DescribeShareGroupOffsetsResponse::Partition>>> share_offsets(
    NativeCoordinator* coordinator, std::string group, std::vector<TopicPartition> partitions, Instant deadline) {
  wire::DescribeShareGroupOffsetsRequest request;
  auto& topics = request.groups.emplace_back(std::move(group)).topics.emplace();
  for (const TopicPartition& at : partitions) {
    if (topics.empty() || topics.back().topic_name != at.topic) topics.emplace_back(at.topic);
    topics.back().partitions.push_back(at.partition);
  }
  const auto response = co_await coordinator->call(std::move(request), deadline);
  if (!response.body) co_return fail(response.error);
  std::map<TopicPartition, wire::DescribeShareGroupOffsetsResponse::Partition> offsets;
  for (const auto& of_group : response.body->groups) {
    coordinator->forget_if_moved(of_group.error_code, response.node);
    if (of_group.error_code != wire::ErrorCode::none) co_return fail(Errc::not_found, name_of(of_group.error_code));
    for (const auto& topic : of_group.topics)
      for (const auto& one : topic.partitions)
        if (one.error_code == wire::ErrorCode::none) offsets[{topic.topic_name, one.partition_index}] = one;
  }
  std::vector<wire::DescribeShareGroupOffsetsResponse::Partition> ordered;
  for (const TopicPartition& at : partitions) {
    if (!offsets.contains(at)) co_return fail(Errc::not_found, "no start offset of " + at.to_string());
    ordered.push_back(offsets[at]);
  }
  co_return ordered;
}

env::Task<Status> alter_group(NativeCluster* cluster, std::string group, GroupConfigs configs, Instant deadline) {
  wire::IncrementalAlterConfigsRequest alter;
  auto& resource = alter.resources.emplace_back(std::to_underlying(wire::ConfigResourceType::group), std::move(group));
  for (const auto& [name, value] : configs) resource.configs.push_back({name, 0, value});
  const auto altered = co_await cluster->call_any(std::move(alter), deadline);
  if (!altered) co_return fail(altered.error());
  for (const auto& result : altered->responses) {
    if (result.error_code == wire::ErrorCode::none) continue;
    co_return fail(wire::is_retriable(result.error_code) ? Errc::timed_out : Errc::invalid_argument,
                   fmt::format("{}: {}", wire::error_name(result.error_code), result.error_message.value_or("")));
  }
  co_return Status{};
}

NativeSharer::NativeSharer(env::Env& env, Fibers& fibers, ClusterOptions cluster, ShareSettings settings,
                           std::vector<TopicPartition> table)
    : fibers_(&fibers),
      settings_(std::move(settings)),
      table_(std::move(table)),
      cluster_(env, std::move(cluster)),
      coordinator_(cluster_, NativeCoordinator::Kind::group, settings_.group),
      member_id_(draw_uuid(env.random).to_string()) {
  for (const std::string& topic : settings_.topics) cluster_.want_topic(topic);
}

std::optional<std::size_t> NativeSharer::object_of(const Uuid& topic, PartitionId partition) const {
  const auto found = std::ranges::find(table_, TopicPartition{cluster_.topic_name(topic).value_or(""), partition});
  return found == table_.end() ? std::nullopt : std::optional<std::size_t>(found - table_.begin());
}

Uuid NativeSharer::topic_of(std::size_t object) const {
  return cluster_.topic_id(table_[object].topic).value_or(Uuid{});
}

void NativeSharer::heartbeat(SharedBatch& batch) {
  wire::ShareGroupHeartbeatRequest request{settings_.group, member_id_, member_epoch_};
  if (!std::exchange(heartbeat_applied_, false)) request.subscribed_topic_names = settings_.topics;
  const Instant began = fibers_->now();
  const auto reply = fibers_->wait(coordinator_.call(std::move(request), began + kAsideWithin));
  // An unavailable coordinator takes at most half of the time.
  beat_at_ = fibers_->now() + std::max<Duration>(fibers_->now() - began, 4 * cluster_.options().retry_backoff);
  if (!reply.body) return;
  const wire::ShareGroupHeartbeatResponse& response = *reply.body;
  if (response.error_code != wire::ErrorCode::none) {
    coordinator_.forget_if_moved(response.error_code, reply.node);
    if (wire::is_retriable(response.error_code)) return;
    batch.errors.push_back({std::nullopt, name_of(response.error_code), response.error_message.value_or("")});
    member_epoch_ = wire::kJoinEpoch;
    assigned_.clear();
    return;
  }
  member_epoch_ = response.member_epoch;
  beat_at_ = fibers_->now() + 1ms * response.heartbeat_interval_ms;
  heartbeat_applied_ = true;
  if (!response.assignment) return;
  assigned_.clear();
  for (const wire::PartitionsOfTopic& topic : response.assignment->topic_partitions) {
    if (!cluster_.topic_name(topic.topic_id)) {
      const bool refreshed = fibers_->wait(cluster_.refresh(fibers_->now() + kAsideWithin)).has_value();
      heartbeat_applied_ =
          heartbeat_applied_ && refreshed && cluster_.topic_name(topic.topic_id).has_value();  // otherwise it retries
    }
    for (const PartitionId partition : topic.partitions)
      if (const auto object = object_of(topic.topic_id, partition)) assigned_.insert(*object);
  }
}

std::map<NodeId, std::set<std::size_t>> NativeSharer::by_leader() {
  std::map<NodeId, std::set<std::size_t>> objects;
  const Instant deadline = fibers_->now() + kAsideWithin;
  for (const std::size_t object : assigned_) {
    const auto leader = fibers_->wait(cluster_.leader_of(table_[object], deadline));
    if (leader && !stuck_.contains(leader->node)) objects[leader->node].insert(object);
  }
  return objects;
}

SharedBatch NativeSharer::poll(int timeout_ms) {
  SharedBatch batch;
  if (!gaps_.empty()) (void)acknowledge({});
  if (fibers_->now() >= beat_at_) heartbeat(batch);
  const auto leaders = by_leader();
  if (leaders.empty()) {
    fibers_->sleep_for(1ms * timeout_ms);
    return batch;
  }
  const auto after = leaders.upper_bound(last_fetched_from_);
  const auto& [node, objects] = after == leaders.end() ? *leaders.begin() : *after;
  last_fetched_from_ = node;
  fetch(node, objects, std::max(1, timeout_ms / static_cast<int>(leaders.size())), batch);
  if (batch.records.empty() && !batch.errors.empty()) fibers_->sleep_for(cluster_.options().retry_backoff);
  return batch;
}

// Closing the connection makes the broker release the records that this member may still hold.
void NativeSharer::lose_session(NodeId node) {
  ORDEAL_MARK("sharer.session_lost");
  if (const auto lost = sessions_.extract(node); lost && lost.mapped().channel) lost.mapped().channel->close();
}

void NativeSharer::fetch(NodeId node, const std::set<std::size_t>& objects, int wait_ms, SharedBatch& batch) {
  const auto give_up = [&](const std::string& error, const std::string& text) {
    for (const std::size_t object : objects) cluster_.mark_stale(table_[object], node);
    lose_session(node);
    batch.errors.push_back({std::nullopt, error, text});
  };
  const auto connected = fibers_->wait(cluster_.connect(node, in_time(), Lane::joining));
  if (!connected) return give_up("_TRANSPORT", connected.error().text);
  Session& session = sessions_[node];
  if (session.channel != *connected) session = {*connected};
  const auto most = static_cast<std::int32_t>(settings_.poll_max);
  wire::ShareFetchRequest request{.group_id = settings_.group,
                                  .member_id = member_id_,
                                  .share_session_epoch = session.epoch++,
                                  .max_wait_ms = wait_ms,
                                  .min_bytes = 1,
                                  .max_bytes = 50 << 20,
                                  .max_records = most,
                                  .batch_size = most};
  if (settings_.exact) request.share_acquire_mode = wire::ShareAcquireMode::record_limit;
  for (const std::size_t object : objects)
    if (!session.objects.contains(object))
      listed_under(request.topics, topic_of(object)).push_back({table_[object].partition});
  for (const std::size_t object : std::exchange(session.objects, objects))
    if (!objects.contains(object))
      listed_under(request.forgotten_topics_data, topic_of(object)).push_back(table_[object].partition);
  batch.node = node;
  batch.asked.assign(objects.begin(), objects.end());
  const std::int16_t version = cluster_.version_for(node, wire::ApiKey::share_fetch, 2, Lane::joining);
  const auto response = fibers_->wait(session.channel->call(std::move(request), version, in_time() + 1ms * wait_ms));
  batch.lost = !response || response->error_code != wire::ErrorCode::none;  // a request may have been duplicated
  if (!response) return give_up("_TRANSPORT", response.error().text);
  if (batch.lost) return give_up(name_of(response->error_code), "ShareFetch");
  for (const auto& topic : response->responses)
    for (const auto& one : topic.partitions)
      if (const auto object = object_of(topic.topic_id, one.partition_index)) take(*object, one, batch);
  if (batch.lost) lose_session(node);
}

void NativeSharer::take(std::size_t object, const wire::ShareFetchResponse::Partition& response, SharedBatch& batch) {
  if (response.error_code != wire::ErrorCode::none) {
    cluster_.mark_stale(table_[object], batch.node);
    batch.errors.push_back({object, name_of(response.error_code), response.error_message.value_or("")});
    return;
  }
  if (!batch.memory) batch.memory = std::make_shared<std::deque<Bytes>>();
  auto& values = *std::static_pointer_cast<std::deque<Bytes>>(batch.memory);
  std::map<Offset, std::int16_t> open;
  for (const wire::AcquiredRecords& range : response.acquired_records)
    for (Offset offset = range.first_offset; offset <= range.last_offset; ++offset) open[offset] = range.delivery_count;
  wire::BatchIterator batches(response.records.view);
  bool sound = true;
  while (const std::optional<wire::BatchView> view = batches.next()) {
    if (view->is_control()) continue;
    auto reader = wire::RecordReader::open(*view);
    sound = sound && reader && view->crc_ok();
    for (wire::Record record; sound;) {
      const Result<bool> more = reader->next(record);
      sound = more.has_value();
      if (!more.value_or(false)) break;
      const auto acquired = open.extract(record.offset);
      if (!acquired) continue;
      const ByteView value = record.value.value_or(ByteView{});
      batch.records.push_back(
          {object, record.offset, values.emplace_back(value.begin(), value.end()), view->partition_leader_epoch()});
      batch.deliveries.push_back(acquired.mapped());
    }
  }
  if (!sound || !batches.clean()) {
    batch.lost = true;
    batch.errors.push_back({object, "CORRUPT_MESSAGE", "a ShareFetch response contains a corrupt batch"});
    return;
  }
  for (const auto& [offset, deliveries] : open) gaps_[object][offset] = wire::AcknowledgeType::gap;
}

std::map<std::size_t, CallResult> NativeSharer::acknowledge(const std::vector<Acknowledgement>& all) {
  Types types = std::exchange(gaps_, {});
  for (const Acknowledgement& one : all)
    types[one.object][one.offset] = static_cast<wire::AcknowledgeType>(one.outcome);
  return send(last_fetched_from_, types, false);
}

std::map<std::size_t, CallResult> NativeSharer::send(NodeId node, const Types& types, bool closing) {
  std::map<std::size_t, CallResult> results;
  const auto each = [&](const CallResult& result) {
    for (const auto& [object, unused] : types) results[object] = result;
    return results;
  };
  const auto found = sessions_.find(node);
  if (found == sessions_.end() || found->second.channel->broken()) {
    lose_session(node);
    if (closing || cluster_.switches().active(mutation::Bug::cli_share_acks_lost_silently)) return each({});
    if (cluster_.switches().active(mutation::Bug::cli_share_stuck_on_reset)) stuck_.insert(node);
    return each({"SHARE_SESSION_NOT_FOUND", "the session was lost", true});
  }
  Session& session = found->second;
  wire::ShareAcknowledgeRequest request{settings_.group, member_id_,
                                        closing ? wire::kClosesShareSession : session.epoch++};
  for (const auto& [object, by_offset] : types) {
    listed_under(request.topics, topic_of(object)).push_back({table_[object].partition, batches_of(by_offset)});
    for (const auto& [offset, type] : by_offset) request.is_renew_ack |= type == wire::AcknowledgeType::renew;
  }
  const std::int16_t version = cluster_.version_for(node, wire::ApiKey::share_acknowledge, 2, Lane::joining);
  const auto response = cluster_.options().protocol.piggybacked_acks && !closing
                            ? piggyback(node, std::move(request))
                            : fibers_->wait(session.channel->call(std::move(request), version, in_time()));
  if (!response || response->error_code != wire::ErrorCode::none) {
    lose_session(node);
    return each(response ? CallResult{name_of(response->error_code), ""}
                         : CallResult{"_TRANSPORT", response.error().text});
  }
  each({"_NOT_ANSWERED", "the response omits the partition"});
  for (const auto& topic : response->responses) {
    for (const auto& one : topic.partitions) {
      const auto object = object_of(topic.topic_id, one.partition_index);
      if (!object) continue;
      const bool done = one.error_code == wire::ErrorCode::none;
      results[*object] = {done ? "" : name_of(one.error_code), "",
                          one.error_code == wire::ErrorCode::invalid_record_state};
    }
  }
  return results;
}

// The fetch acquires nothing, so that the history still shows exactly when each record was acquired.
Result<wire::ShareAcknowledgeResponse> NativeSharer::piggyback(NodeId node,
                                                               wire::ShareAcknowledgeRequest acknowledgements) {
  wire::ShareFetchRequest request{.group_id = acknowledgements.group_id,
                                  .member_id = acknowledgements.member_id,
                                  .share_session_epoch = acknowledgements.share_session_epoch,
                                  .max_bytes = 0,
                                  .is_renew_ack = acknowledgements.is_renew_ack,
                                  .topics = std::move(acknowledgements.topics)};
  const std::int16_t version = cluster_.version_for(node, wire::ApiKey::share_fetch, 2, Lane::joining);
  const auto fetched = fibers_->wait(sessions_.at(node).channel->call(std::move(request), version, in_time()));
  if (!fetched) return fail(fetched.error());
  wire::ShareAcknowledgeResponse response{.error_code = fetched->error_code};
  for (const auto& topic : fetched->responses)
    for (const auto& one : topic.partitions)
      listed_under(response.responses, topic.topic_id).push_back({one.partition_index, one.acknowledge_error_code});
  return response;
}

void NativeSharer::leave() {
  for (const auto& [node, session] : std::map(sessions_)) (void)send(node, {}, true);
  const wire::ShareGroupHeartbeatRequest request{settings_.group, member_id_, wire::kLeaveEpoch};
  // If this fails, the group notices when the session expires.
  (void)fibers_->wait(coordinator_.call(request, fibers_->now() + kAsideWithin));
  cluster_.close();
}

CallResult NativeSharer::configure(const std::string& name, const std::string& value) {
  const Status set = fibers_->wait(alter_group(&cluster_, settings_.group, {{name, value}}, in_time()));
  if (set) return {};
  return {set.error().code == Errc::invalid_argument ? "INVALID_CONFIG" : "_TRANSPORT", set.error().text};
}

std::optional<std::int64_t> NativeSharer::lag() {
  const auto offsets = fibers_->wait(share_offsets(&coordinator_, settings_.group, table_, in_time()));
  if (!offsets || std::ranges::any_of(*offsets, [](const auto& one) { return one.start_offset < 0; }))
    return std::nullopt;
  std::int64_t lag = 0;
  for (const auto& one : *offsets) lag += std::max<std::int64_t>(one.lag, 0);
  return lag;
}

}  // namespace ordeal::client
