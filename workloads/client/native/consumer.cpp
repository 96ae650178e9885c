#include "workloads/client/native/consumer.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "broker/wire/error_codes.h"
#include "workloads/client/native/fetch_session.h"
#include "workloads/client/native/legacy_messages.h"
#include "workloads/client/native/marker.h"

namespace ordeal::client {

using env::Task;
using wire::ErrorCode;

NativeConsumer::NativeConsumer(NativeCluster& cluster, ConsumerOptions options)
    : cluster_(cluster),
      options_(options),
      gate_(cluster.env().scheduler),
      arrived_(cluster.env().scheduler),
      work_(cluster.env().scheduler) {
  gate_.spawn(run_leaders(), "consumer-leaders");
}

NativeConsumer::~NativeConsumer() = default;

void NativeConsumer::assign(const TopicPartition& tp, Offset from, LeaderEpoch last_epoch) {
  Assigned fresh;
  fresh.position = from;
  fresh.asked = from;
  fresh.last_epoch = last_epoch;
  fresh.generation = next_generation_++;
  assigned_[tp] = fresh;
  cluster_.want_topic(tp.topic);
  forget_news_of(tp);
  work_.notify_all();
}

void NativeConsumer::unassign(const TopicPartition& tp) {
  assigned_.erase(tp);
  forget_news_of(tp);
}

// What was fetched, and what happened to the position, before another one was given.
void NativeConsumer::forget_news_of(const TopicPartition& tp) {
  for (auto* held : {&chunks_, &later_}) std::erase_if(*held, [&tp](const Fetched& chunk) { return chunk.tp == tp; });
  std::erase_if(events_, [&tp](const ConsumerEvent& event) { return event.tp == tp; });
}

Offset NativeConsumer::position(const TopicPartition& tp) const {
  const auto found = assigned_.find(tp);
  return found == assigned_.end() ? kNoOffset : found->second.position;
}

Task<Polled> NativeConsumer::poll(Instant deadline) {
  while (chunks_.empty() && events_.empty() && !woken_ && now() < deadline && !gate_.closing()) {
    co_await arrived_.wait(deadline);
  }
  woken_ = false;
  Polled polled;
  polled.chunks.assign(std::make_move_iterator(chunks_.begin()), std::make_move_iterator(chunks_.end()));
  chunks_ = std::exchange(later_, {});
  polled.events.swap(events_);
  work_.notify_all();
  co_return polled;
}

std::optional<Offset> NativeConsumer::cut_at(const TopicPartition& tp) const {
  std::optional<Offset> lowest;
  for (const ConsumerEvent& event : events_)
    if (event.tp == tp && event.kind == ConsumerEvent::Kind::truncated)
      lowest = std::min(lowest.value_or(event.offset), event.offset);
  return lowest;
}

bool NativeConsumer::tells_of_move(const TopicPartition& tp) const {
  return std::ranges::any_of(events_, [&tp](const ConsumerEvent& event) {
    return event.tp == tp && event.kind != ConsumerEvent::Kind::error;
  });
}

void NativeConsumer::wake() {
  woken_ = true;
  arrived_.notify_all();
}

Task<> NativeConsumer::close() {
  gate_.begin_close();
  work_.notify_all();
  arrived_.notify_all();
  co_await gate_.close();
}

bool NativeConsumer::current(const TopicPartition& tp, std::uint64_t generation) const {
  const auto found = assigned_.find(tp);
  return found != assigned_.end() && found->second.generation == generation;
}

void NativeConsumer::add_event(ConsumerEvent event) {
  events_.push_back(std::move(event));
  arrived_.notify_all();
}

// Finds a leader for every partition that has none, checks the position against it, and starts the node's fetch loop.
Task<> NativeConsumer::run_leaders() {
  while (!gate_.closing()) {
    std::optional<TopicPartition> orphan;
    Instant wake_at = kForever;
    for (const auto& [tp, assigned] : assigned_) {
      if (assigned.leader || assigned.busy) continue;
      wake_at = std::min(wake_at, assigned.not_before);
      // A partition that stays without a leader must not starve the others.
      if (assigned.not_before <= now() && (!orphan || assigned.lookup_failed_at < assigned_[*orphan].lookup_failed_at))
        orphan = tp;
    }
    if (!orphan) {
      co_await work_.wait(wake_at);
      continue;
    }
    TopicPartition tp = *orphan;
    const std::uint64_t generation = assigned_[tp].generation;
    assigned_[tp].not_before = now() + options_.retry_backoff;
    std::optional<LeaderInfo> leader = co_await cluster_.leader_of(tp, now() + 1s);
    if (!current(tp, generation)) continue;
    Assigned& assigned = assigned_[tp];
    assigned.lookup_failed_at = leader ? Instant{} : now();
    if (!leader) continue;
    begin_anew_if_recreated(tp, assigned);
    if (assigned.moved && assigned.asked != assigned.position &&
        cluster_.switches().active(mutation::Bug::cli_switch_uses_request_offset)) {
      assigned.position = assigned.asked;
    }
    assigned.moved = false;
    const bool unchecked =
        assigned.last_epoch != kNoEpoch && leader->epoch != kNoEpoch && assigned.checked_epoch != leader->epoch;
    if (unchecked && !cluster_.switches().active(mutation::Bug::cli_skip_offset_validation)) {
      assigned.busy = true;
      assigned.leader = leader;
      gate_.spawn(validate(tp, generation), "consumer-validate");
      continue;
    }
    assigned.leader = leader;
    read_from(leader->node, assigned, kForever);
  }
}

void NativeConsumer::read_from(NodeId node, Assigned& assigned, Instant until) {
  assigned.source = node;
  assigned.source_until = until;
  if (!std::exchange(node_loops_[node], true)) gate_.spawn(run_node(node), "consumer-fetch");
  work_.notify_all();
}

void NativeConsumer::give_up_source(const TopicPartition& tp, Assigned& assigned, NodeId node) {
  cluster_.mark_stale(tp, assigned.leader ? assigned.leader->node : node);
  assigned.leader.reset();
  assigned.moved = true;
  assigned.not_before = now() + options_.retry_backoff;
}

// A position in a topic that was deleted says nothing about the one that has its name now.
void NativeConsumer::begin_anew_if_recreated(const TopicPartition& tp, Assigned& assigned) {
  const Uuid now = cluster_.topic_id(tp.topic).value_or(Uuid{});
  const Uuid before = std::exchange(assigned.topic_id, now);
  if (before.is_zero() || before == now) return;
  add_event({ConsumerEvent::Kind::out_of_range, tp, assigned.position, 0, "the topic was deleted and recreated"});
  assigned.position = assigned.asked = 0;
  assigned.last_epoch = assigned.checked_epoch = kNoEpoch;
}

// KIP-320: under a new leader epoch, ask where the epoch we last read ends there; beyond it our position is fiction.
Task<> NativeConsumer::validate(TopicPartition tp, std::uint64_t generation) {
  if (!current(tp, generation)) co_return;  // it was replaced or removed before this task started
  const LeaderInfo leader = *assigned_[tp].leader;
  const auto end = co_await cluster_.end_of_epoch(tp, leader, assigned_[tp].last_epoch, now() + cluster_.options().request_timeout);
  if (!current(tp, generation)) co_return;
  Assigned& mine = assigned_[tp];
  mine.busy = false;
  if (!end) {
    cluster_.mark_stale(tp, leader.node);
    mine.leader.reset();
    mine.not_before = now() + options_.retry_backoff;
    work_.notify_all();
    co_return;
  }
  if (end->offset >= 0 && end->offset < mine.position) {
    cut_back(tp, mine, end->leader_epoch, end->offset,
             fmt::format("epoch {} ends at {} under leader {} epoch {}", end->leader_epoch, end->offset,
                         leader.node, leader.epoch));
  }
  mine.checked_epoch = leader.epoch;
  mine.leader.reset();  // run_leaders hands it to the node's loop, now validated
  mine.not_before = now();
  work_.notify_all();
}

// The leader's log has `epoch` up to `end`, and nothing of what we read behind that.
void NativeConsumer::cut_back(const TopicPartition& tp, Assigned& assigned, LeaderEpoch epoch, Offset end,
                              std::string why) {
  for (auto* held : {&later_, &chunks_}) {  // back to where the first of them began
    const auto first = std::ranges::find(*held, tp, &Fetched::tp);
    if (first == held->end()) continue;
    assigned.position = first->from;
    assigned.last_epoch = first->epoch_before;
    std::erase_if(*held, [&tp](const Fetched& chunk) { return chunk.tp == tp; });
  }
  assigned.asked = assigned.position;
  if (assigned.position <= end && assigned.last_epoch <= epoch) return;  // nothing that was handed out is gone
  const Offset to = std::min(assigned.position, end);
  add_event({ConsumerEvent::Kind::truncated, tp, assigned.position, to, std::move(why)});
  assigned.position = assigned.asked = to;
  assigned.last_epoch = epoch;
}

wire::FetchRequest NativeConsumer::make_request(NodeId node, std::map<TopicPartition, std::uint64_t>* asked) {
  wire::FetchRequest request;
  request.max_wait_ms = static_cast<std::int32_t>(options_.max_wait / 1ms);
  request.min_bytes = options_.min_bytes;
  request.max_bytes = options_.max_bytes;
  request.isolation_level = options_.read_committed ? 1 : 0;
  request.rack_id = options_.rack;
  for (auto& [tp, assigned] : assigned_) {
    if (assigned.busy || !assigned.leader || assigned.source != node || assigned.not_before > now()) continue;
    if (assigned.source_until <= now()) {
      read_from(assigned.leader->node, assigned, kForever);
      continue;
    }
    if (request.topics.empty() || request.topics.back().topic != tp.topic) {
      auto& topic = request.topics.emplace_back();
      topic.topic = tp.topic;
      topic.topic_id = cluster_.topic_id(tp.topic).value_or(Uuid{});
    }
    auto& partition = request.topics.back().partitions.emplace_back();
    partition.partition = tp.partition;
    partition.current_leader_epoch = assigned.leader->epoch;
    partition.fetch_offset = assigned.position;
    // -1: no check wanted.
    const bool check = assigned.last_epoch == kNoEpoch || !cluster_.switches().active(mutation::Bug::cli_skip_offset_validation);
    partition.last_fetched_epoch = check ? assigned.last_epoch : kNoEpoch;
    partition.partition_max_bytes = options_.partition_max_bytes;
    assigned.busy = true;
    asked->emplace(tp, assigned.generation);
  }
  return request;
}

Task<> NativeConsumer::run_node(NodeId node) {
  const ProtocolOptions& protocol = cluster_.options().protocol;
  // Version 12 addresses topics by name; from 13 on a deleted and re-created topic would need a new id first.
  const std::int16_t ceiling = protocol.versions.contains("Fetch") ? INT16_MAX : 12;
  FetchSession session;
  while (!gate_.closing()) {
    std::map<TopicPartition, std::uint64_t> asked;
    wire::FetchRequest request;
    if (chunks_.size() + later_.size() < options_.buffered_chunks_max) request = make_request(node, &asked);
    if (asked.empty()) {
      Instant wake_at = kForever;
      for (const auto& [tp, assigned] : assigned_) {
        if (assigned.leader && assigned.source == node && assigned.not_before > now()) {
          wake_at = std::min(wake_at, assigned.not_before);
        }
      }
      co_await work_.wait(wake_at);
      continue;
    }
    const Instant deadline = now() + options_.max_wait + cluster_.options().request_timeout;
    if (protocol.fetch_sessions) session.reduce(request);
    auto reply = co_await cluster_.call(node, std::move(request), deadline, ceiling);
    session.complete(reply ? &*reply : nullptr);
    if (!reply) {
      release(asked, node, true);
      continue;
    }
    release(asked, node, false);
    take_reply(node, *reply, asked);
  }
}

// Ends the fetch's hold on its partitions; `stale`: the node did not answer, so ask again who leads.
void NativeConsumer::release(const std::map<TopicPartition, std::uint64_t>& asked, NodeId node, bool stale) {
  for (const auto& [tp, generation] : asked) {
    if (!current(tp, generation)) continue;
    Assigned& assigned = assigned_[tp];
    assigned.busy = false;
    if (stale) give_up_source(tp, assigned, node);
  }
  work_.notify_all();
}

void NativeConsumer::take_reply(NodeId node, const wire::FetchResponse& reply,
                                const std::map<TopicPartition, std::uint64_t>& asked) {
  for (const auto& topic : reply.responses) {
    const std::string name = topic.topic.empty() ? cluster_.topic_name(topic.topic_id).value_or("") : topic.topic;
    for (const auto& data : topic.partitions) {
      const TopicPartition tp{name, data.partition_index};
      const auto mine = asked.find(tp);
      if (mine != asked.end() && current(tp, mine->second)) take_partition(node, tp, data);
    }
  }
}

void NativeConsumer::take_partition(NodeId node, const TopicPartition& tp,
                                    const wire::FetchResponse::PartitionData& data) {
  Assigned& assigned = assigned_[tp];
  if (data.error_code != ErrorCode::none) return take_error(node, tp, assigned, data);
  if (data.diverging_epoch.epoch >= 0) {
    return cut_back(tp, assigned, data.diverging_epoch.epoch, data.diverging_epoch.end_offset,
                    fmt::format("leader {} reports that epoch {} ends at {}", node, data.diverging_epoch.epoch,
                                data.diverging_epoch.end_offset));
  }
  if (data.preferred_read_replica >= 0 && assigned.leader && data.preferred_read_replica != assigned.leader->node)
    return read_from(data.preferred_read_replica, assigned, now() + options_.nearby_for);
  Fetched chunk;
  chunk.tp = tp;
  chunk.from = assigned.position;
  chunk.next = assigned.position;
  chunk.high_watermark = data.high_watermark;
  if (data.aborted_transactions) {
    for (const auto& aborted : *data.aborted_transactions)
      chunk.aborted.emplace_back(aborted.producer_id, aborted.first_offset);
  }
  chunk.epoch_before = chunk.last_epoch = assigned.last_epoch;
  if (data.records && !data.records->empty()) {
    const Slice records = convert_legacy_messages(*data.records);
    wire::BatchIterator batches(records.view);
    std::size_t taken = 0;  // bytes
    std::string trouble;
    while (auto batch = batches.next()) {
      // Nothing behind a damaged batch is read before it: it is asked for again.
      const bool damaged = options_.check_crcs && !batch->crc_ok();
      if (damaged && !cluster_.switches().active(mutation::Bug::cli_skip_corrupt)) {
        trouble = fmt::format("the batch at {} fails its checksum", batch->base_offset());
        break;
      }
      taken = batches.position();
      chunk.next = std::max(chunk.next, batch->next_offset());
      assigned.last_epoch = batch->partition_leader_epoch();
      chunk.last_epoch = assigned.last_epoch;
    }
    chunk.batches = records.sub(0, taken);
    if (batches.error()) trouble = batches.error()->text;
    if (!trouble.empty()) {
      add_event({ConsumerEvent::Kind::error, tp, assigned.position, assigned.position, "CORRUPT_MESSAGE: " + trouble});
      assigned.not_before = now() + options_.retry_backoff;
    }
    assigned.asked = chunk.from;
    assigned.position = chunk.next;
  }
  if (chunk.batches.empty() && !tell_empty_) return;
  (tells_of_move(tp) ? later_ : chunks_).push_back(std::move(chunk));
  arrived_.notify_all();
}

void NativeConsumer::take_error(NodeId node, const TopicPartition& tp, Assigned& assigned,
                                const wire::FetchResponse::PartitionData& data) {
  const bool of_follower = assigned.leader && assigned.leader->node != node;  // it may just be behind
  if (data.error_code != ErrorCode::offset_out_of_range || of_follower) return back_off(node, tp, assigned, data.error_code);
  assigned.busy = true;
  gate_.spawn(find_start(node, tp, assigned.generation), "consumer-start");
}

// The answer to a fetch out of range does not say on which side of the log it was.
Task<> NativeConsumer::find_start(NodeId node, TopicPartition tp, std::uint64_t generation) {
  if (!current(tp, generation)) co_return;
  wire::ListOffsetsRequest request;
  request.replica_id = -1;
  auto& topic = request.topics.emplace_back();
  topic.name = tp.topic;
  auto& asked = topic.partitions.emplace_back();
  asked.partition_index = tp.partition;
  if (assigned_[tp].leader) asked.current_leader_epoch = assigned_[tp].leader->epoch;
  asked.timestamp = wire::kEarliestTimestamp;
  auto reply = co_await cluster_.call(node, std::move(request), now() + cluster_.options().request_timeout);
  if (!current(tp, generation)) co_return;
  Assigned& assigned = assigned_[tp];
  assigned.busy = false;
  const bool answered = reply && reply->topics.size() == 1 && reply->topics[0].partitions.size() == 1 &&
                        reply->topics[0].partitions[0].error_code == ErrorCode::none;
  const Offset start = answered ? reply->topics[0].partitions[0].offset : kNoOffset;
  if (start <= assigned.position) co_return back_off(node, tp, assigned, ErrorCode::offset_out_of_range);
  // These follow an earlier move that is not reported yet, and would be delivered after this one.
  std::erase_if(later_, [&tp](const Fetched& chunk) { return chunk.tp == tp; });
  add_event({ConsumerEvent::Kind::out_of_range, tp, assigned.position, start, "below the log start offset"});
  assigned.position = start;
  assigned.last_epoch = kNoEpoch;
  work_.notify_all();
}

void NativeConsumer::back_off(NodeId node, const TopicPartition& tp, Assigned& assigned, ErrorCode error) {
  add_event({ConsumerEvent::Kind::error, tp, assigned.position, assigned.position, std::string(wire::error_name(error))});
  give_up_source(tp, assigned, node);
  work_.notify_all();
}

namespace {

bool is_abort(const wire::BatchView& batch) {
  auto reader = wire::RecordReader::open(batch);
  if (!reader) return false;
  wire::Record record;
  const auto more = reader->next(record);
  if (!more || !*more) return false;  // compaction may leave an empty control batch
  return marker_type(record) == wire::ControlType::abort;
}

}  // namespace

Result<std::vector<UnpackedBatch>> unpack(const Fetched& chunk, const mutation::Switches& switches) {
  std::vector<UnpackedBatch> all;
  // Transactions aborted within this chunk: producer ids whose records are void from their first offset to the marker.
  std::vector<std::pair<ProducerId, Offset>> pending = chunk.aborted;
  std::ranges::sort(pending, {}, &std::pair<ProducerId, Offset>::second);
  std::size_t next = 0;
  std::set<ProducerId> aborted;
  wire::BatchIterator batches(chunk.batches.view);
  while (auto batch = batches.next()) {
    while (next < pending.size() && pending[next].second <= batch->last_offset()) aborted.insert(pending[next++].first);
    UnpackedBatch unpacked{*batch, batch->crc_ok(), false};
    if (batch->is_control()) {
      // Only an abort ends what the list began. One without data before it ends nothing, and the records after it stand
      // for themselves (librdkafka 1.7.0 dropped them); other control types are not about transactions.
      const bool abort = is_abort(*batch);
      const bool had_data = aborted.erase(abort ? batch->producer_id() : kNoProducerId) > 0;
      if (abort && !had_data && switches.active(mutation::Bug::cli_empty_abort_swallows)) aborted.insert(batch->producer_id());
    } else {
      unpacked.aborted = batch->is_transactional() && aborted.contains(batch->producer_id());
    }
    if (batch->last_offset() >= chunk.from) all.push_back(unpacked);
  }
  if (batches.error()) {
    return fail(batches.error()->at(fmt::format("{} after offset {}", chunk.tp.to_string(),
                                                all.empty() ? chunk.from : all.back().view.next_offset())));
  }
  return all;
}

}  // namespace ordeal::client
