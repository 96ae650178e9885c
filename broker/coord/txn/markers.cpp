#include "broker/coord/txn/markers.h"

#include <algorithm>

#include "broker/base/mark.h"
#include "broker/coord/txn/broker_link.h"
#include "broker/env/buggify.h"

namespace ordeal::coord::txn {

using wire::ErrorCode;
using wire::WriteTxnMarkersRequest;
using wire::WriteTxnMarkersResponse;

namespace {

using JobId = std::uint64_t;

struct Left {
  Instant not_before{};
  Duration pause{};
  bool asked = false;  // in a request that is not answered yet
};

struct Job {
  PartitionId shard = -1;
  LeaderEpoch epoch = kNoEpoch;
  MarkersDue due;
  std::map<TopicPartition, Left> left;
};

// A request, and what it asks for whom.
struct Round {
  WriteTxnMarkersRequest request;
  std::map<std::pair<ProducerId, TopicPartition>, JobId> asked;
};

struct MarkerLane {
  MarkerLane(env::Env& env, NodeId self, NodeId leader)
      : link(env, leader, "broker-" + std::to_string(self) + "-markers"), changed(env.scheduler) {}
  BrokerLink link;
  std::set<TopicPartition> asking;  // of the request in flight
  bool running = false;
  env::Signal changed;  // something new for it, or its leader is another
};

}  // namespace

struct MarkerMover::State {
  State(env::Env& env_in, Options options_in, Written written_in)
      : env(env_in), options(options_in), written(std::move(written_in)), gate(env_in.scheduler) {}

  env::Env& env;
  const Options options;
  const Written written;
  env::Gate gate;
  meta::ImagePtr image;
  std::map<JobId, Job> jobs;
  std::map<NodeId, std::shared_ptr<MarkerLane>> lanes;
  JobId last_job = 0;

  Instant now() const { return env.scheduler.now(); }
  const meta::PartitionImage* partition(const TopicPartition& at) const {
    return image ? image->partition(at.topic, at.partition) : nullptr;
  }

  void drop_gone(Job& job);
  void finish(JobId id);
  void wake(const std::shared_ptr<State>& self, NodeId leader);
  void advance(const std::shared_ptr<State>& self, JobId id);
  Round collect(NodeId leader, Instant& next);
  void settle(const Round& round, const Result<WriteTxnMarkersResponse>& response);
  void settle_one(const TopicPartition& at, JobId id, ErrorCode error);
  void pass_on(const std::shared_ptr<State>& self, const Round& round, NodeId from);

  static env::Task<> run(std::shared_ptr<State> self, NodeId leader, std::shared_ptr<MarkerLane> lane);
};

MarkerMover::MarkerMover(env::Env& env, Options options, Written written)
    : state_(std::make_shared<State>(env, options, std::move(written))) {}
MarkerMover::~MarkerMover() = default;

std::size_t MarkerMover::open() const { return state_->jobs.size(); }

void MarkerMover::on_image(meta::ImagePtr image) {
  State& state = *state_;
  state.image = std::move(image);
  for (auto& [node, lane] : state.lanes) {
    // A request to who no longer leads must not hold up what the new leader can be told.
    const bool moved = std::ranges::any_of(lane->asking, [&](const TopicPartition& at) {
      const meta::PartitionImage* partition = state.partition(at);
      return partition == nullptr || partition->leader != node;
    });
    if (moved) lane->link.close();
    lane->changed.notify_all();
  }
  std::vector<JobId> ids;
  for (const auto& [id, job] : state.jobs) ids.push_back(id);
  for (const JobId id : ids) state.advance(state_, id);
}

void MarkerMover::due(PartitionId shard, LeaderEpoch epoch, MarkersDue markers) {
  State& state = *state_;
  const JobId id = ++state.last_job;
  Job& job = state.jobs[id];
  job.shard = shard;
  job.epoch = epoch;
  // Rare but legal: the first attempt comes late.
  const bool late = env::buggify(state.env, "txn.markers_late");
  for (const TopicPartition& at : markers.partitions) {
    job.left[at].not_before = late ? state.now() + state.options.max_pause : state.now();
  }
  job.due = std::move(markers);
  state.advance(state_, id);
}

void MarkerMover::forget(PartitionId shard, LeaderEpoch epoch) {
  const auto dropped = std::erase_if(
      state_->jobs, [&](const auto& entry) { return entry.second.shard == shard && entry.second.epoch == epoch; });
  if (dropped > 0) ORDEAL_MARK("txn.markers_left_to_successor");
}

env::Task<> MarkerMover::stop() {
  std::shared_ptr<State> state = state_;
  state->jobs.clear();
  state->gate.begin_close();
  for (auto& [node, lane] : state->lanes) {
    lane->link.close();
    lane->changed.notify_all();
  }
  co_await state->gate.close();
}

// The image is no older than the one by which this broker coordinates the id, and the partition existed before it was
// added to the transaction: what the image does not know has been deleted.
void MarkerMover::State::drop_gone(Job& job) {
  if (!image) return;
  std::erase_if(job.left, [&](const auto& entry) {
    const meta::PartitionImage* found = partition(entry.first);
    if (found != nullptr)
      return found->leader == kNoNode && options.switches->active(mutation::Bug::txn_offline_leader_is_gone);
    ORDEAL_MARK("txn.marker_partition_gone");
    return true;
  });
}

void MarkerMover::State::finish(JobId id) {
  const auto found = jobs.find(id);
  const Job job = std::move(found->second);
  jobs.erase(found);
  written(job.shard, job.epoch, job.due.transactional_id, job.due.producer);
}

// Finishes the job, or wakes the lanes of the partitions that it has left.
void MarkerMover::State::advance(const std::shared_ptr<State>& self, JobId id) {
  Job& job = jobs.at(id);
  drop_gone(job);
  if (job.left.empty()) return finish(id);
  std::set<NodeId> leaders;
  for (const auto& [at, left] : job.left) {
    const meta::PartitionImage* found = partition(at);
    if (found != nullptr && found->leader != kNoNode) leaders.insert(found->leader);
  }
  for (const NodeId leader : leaders) wake(self, leader);
}

void MarkerMover::State::wake(const std::shared_ptr<State>& self, NodeId leader) {
  std::shared_ptr<MarkerLane>& lane = lanes[leader];
  if (!lane) lane = std::make_shared<MarkerLane>(env, options.self, leader);
  lane->changed.notify_all();
  if (lane->running || gate.closing()) return;
  lane->running = true;
  gate.spawn(run(self, leader, lane), "txn.markers");
}

// What `leader` can be told now. Nothing: `next` says when there may be something; kForever: when somebody wakes us.
Round MarkerMover::State::collect(NodeId leader, Instant& next) {
  Round round;
  next = kForever;
  std::set<ProducerId> taken;
  for (auto& [id, job] : jobs) {
    // The answer names producer ids only, so each may be asked for once in a request.
    if (taken.contains(job.due.producer.id) || round.asked.size() >= options.partitions_at_once) continue;
    WriteTxnMarkersRequest::WritableTxnMarker marker;
    for (auto& [at, left] : job.left) {
      const meta::PartitionImage* found = partition(at);
      if (left.asked || found == nullptr || found->leader != leader) continue;
      if (left.not_before > now()) {
        next = std::min(next, left.not_before);
        continue;
      }
      left.asked = true;
      round.asked.emplace(std::pair(job.due.producer.id, at), id);
      if (marker.topics.empty() || marker.topics.back().name != at.topic) marker.topics.push_back({at.topic, {}});
      marker.topics.back().partition_indexes.push_back(at.partition);
    }
    if (marker.topics.empty()) continue;
    taken.insert(job.due.producer.id);
    marker.producer_id = job.due.producer.id;
    marker.producer_epoch = job.due.producer.epoch;
    marker.transaction_result = job.due.commit;
    marker.coordinator_epoch = job.epoch;
    marker.transaction_version = static_cast<std::int8_t>(job.due.version);
    round.request.markers.push_back(std::move(marker));
  }
  return round;
}

void MarkerMover::State::settle(const Round& round, const Result<WriteTxnMarkersResponse>& response) {
  std::map<std::pair<ProducerId, TopicPartition>, ErrorCode> told;
  if (response) {
    for (const auto& marker : response->markers) {
      for (const auto& topic : marker.topics) {
        for (const auto& one : topic.partitions) {
          told[{marker.producer_id, {topic.name, one.partition_index}}] = one.error_code;
        }
      }
    }
  } else {
    ORDEAL_MARK("txn.marker_request_failed");
  }
  for (const auto& [what, id] : round.asked) {
    const auto found = told.find(what);
    settle_one(what.second, id, found == told.end() ? ErrorCode::network_exception : found->second);
  }
}

void MarkerMover::State::settle_one(const TopicPartition& at, JobId id, ErrorCode error) {
  const auto job = jobs.find(id);
  if (job == jobs.end()) return;  // forgotten meanwhile
  const auto left = job->second.left.find(at);
  if (left == job->second.left.end()) return;  // gone meanwhile
  left->second.asked = false;
  // Rare but legal: as if the answer had been lost.
  const bool again = error == ErrorCode::none && env::buggify(env, "txn.marker_repeated");
  const bool dropped =
      error != ErrorCode::none && options.switches->active(mutation::Bug::txn_drop_marker_on_error);
  // The partition has met a later epoch of the producer, so nothing of this transaction is open there. That happens
  // when a coordinator's log has lost more than the partition's, and would go on for ever.
  const bool passed = error == ErrorCode::invalid_producer_epoch &&
                      !options.switches->is_on(mutation::Bug::txn_marker_retry_rejected);  // its brokers ask for ever
  if (passed) ORDEAL_MARK("txn.marker_passed");
  if ((error == ErrorCode::none && !again) || passed || dropped) {
    job->second.left.erase(left);
    if (job->second.left.empty()) finish(id);
    return;
  }
  ORDEAL_MARK("txn.marker_retried");
  Duration& pause = left->second.pause;
  pause = std::clamp(pause * 2, options.first_pause, options.max_pause);
  left->second.not_before = now() + pause;
}

// Whose leader is another by now: its lane passed them over while they were asked for here.
void MarkerMover::State::pass_on(const std::shared_ptr<State>& self, const Round& round, NodeId from) {
  std::set<NodeId> leaders;
  for (const auto& [what, id] : round.asked) {
    const auto job = jobs.find(id);
    if (job == jobs.end() || !job->second.left.contains(what.second)) continue;
    const meta::PartitionImage* found = partition(what.second);
    if (found != nullptr && found->leader != kNoNode && found->leader != from) leaders.insert(found->leader);
  }
  for (const NodeId leader : leaders) wake(self, leader);
}

env::Task<> MarkerMover::State::run(std::shared_ptr<State> self, NodeId leader, std::shared_ptr<MarkerLane> lane) {
  while (!self->gate.closing()) {
    Instant next = kForever;
    Round round = self->collect(leader, next);
    if (round.asked.empty()) {
      if (next == kForever) break;
      co_await lane->changed.wait(next);
      continue;
    }
    for (const auto& [what, id] : round.asked) lane->asking.insert(what.second);
    const std::int16_t version = wire::api_of(wire::ApiKey::write_txn_markers).supported.to;
    auto response = co_await lane->link.call(self->image, round.request, version, self->options.request_timeout);
    lane->asking.clear();
    self->settle(round, response);
    self->pass_on(self, round, leader);
  }
  lane->running = false;
}

}  // namespace ordeal::coord::txn
