// The controller while this node leads: activation, requests, acknowledgement, resignation.
#include "broker/base/check.h"

#include <algorithm>

#include "broker/base/mark.h"
#include "broker/meta/control_codec.h"
#include "broker/meta/error_code.h"
#include "broker/meta/node_impl.h"
#include "broker/meta/node_lists.h"

namespace ordeal::meta {

ControllerResponse not_controller() {
  ControllerResponse response;
  response.set_error_code(error_code::kNotController);
  response.set_error_message("this node is not the active controller");
  return response;
}

bool Node::Impl::leads() const { return raft_->role() == raft::Role::leader; }

env::Task<ControllerResponse> Node::Impl::on_request(NodeId, ControllerRequest request) {
  if (!raft_ || !leads()) co_return not_controller();
  auto reply = std::make_shared<Reply>(env_.scheduler);
  post(Request{std::move(request), reply});
  std::optional<ControllerResponse> response = co_await reply->wait();
  co_return std::move(*response);
}

// Once the entry that opened the term is applied, so is everything committed before it.
void Node::Impl::activate_controller() {
  if (controller_ || !leads() || image_->offset() < raft_->term_start()) return;
  const ControllerSettings& settings = config_;
  ControllerConfig config{settings, config_.id, config_.incarnation, config_.cluster_id};
  const Instant now = env_.scheduler.now();
  controller_.emplace(std::move(config), *image_, Random(env_.random.next()), now, switches_);
  controller_term_ = raft_->term();
  answers_ = ResponseCache(*raft_);
  ORDEAL_CHECK(controller_->next_index() == raft_->last_index() + 1);
  env_.trace.info("controller.active", {{"term", controller_term_}});
  // What was committed while nobody was active has not been told yet.
  for (const auto& [id, broker] : image_->brokers()) report_broker(broker, image_->offset());
  for (const auto& [name, topic] : image_->topics())
    for (std::size_t i = 0; i < topic->partitions.size(); ++i)
      report_partition(*topic, static_cast<PartitionId>(i), image_->offset());
  for (const NodeId peer : lost_) controller_->connection_lost(peer, now);
  append_records(controller_->bootstrap());
  append_records(controller_->end_moves());  // its predecessor may have died between two entries
  leader_changed_.notify_all();
}

void Node::Impl::resign_controller() {
  if (!controller_) return;
  env_.trace.info("controller.resigned", {{"term", controller_term_}});
  controller_.reset();
  seen_suspects_.clear();
  for (auto& [index, waiting] : std::exchange(waiting_, {})) waiting.reply->set(not_controller());
}

void Node::Impl::tick_controller() {
  if (raft_->wants_entry()) {
    MetadataBatch nothing;
    nothing.add_records()->mutable_no_op();
    append_records(nothing);
  }
  const Instant now = env_.scheduler.now();
  for (const raft::Raft::Peer& peer : raft_->peers()) controller_->heard(peer.id, std::min(peer.heard, now));
  while (true) {
    const MetadataBatch records = controller_->tick(now);
    note_suspects();
    if (records.records().empty()) return;
    append_records(records);
  }
}

void Node::Impl::note_suspects() {
  const std::vector<NodeId> suspects = controller_->suspects();
  if (suspects == seen_suspects_) return;
  for (const NodeId id : suspects)
    if (std::ranges::find(seen_suspects_, id) == seen_suspects_.end())
      env_.trace.info("controller.suspects", {{"broker", id}});
  for (const NodeId id : seen_suspects_)
    if (std::ranges::find(suspects, id) == suspects.end()) env_.trace.info("controller.trusts", {{"broker", id}});
  seen_suspects_ = suspects;
}

void Node::Impl::append_records(const MetadataBatch& records) {
  if (records.records().empty()) return;
  const std::optional<raft::Index> index = raft_->propose(records.SerializeAsString(), env_.scheduler.now());
  ORDEAL_CHECK(index.has_value() && *index == controller_->next_index());
  controller_->replay(records, *index);
  append_records(controller_->end_moves());
}

void Node::Impl::decide(Request request) {
  if (!controller_) return request.reply->set(not_controller());
  if (const ResponseCache::CachedResponse* earlier = answers_.find(request.request.id())) {
    ORDEAL_MARK("controller.request_repeated");
    waiting_.emplace(earlier->index, Waiting{earlier->response, std::move(request.reply)});
    return acknowledge();
  }
  Decision decision;
  if (request.request.has_alter_voters()) {
    alter_voters(request.request.alter_voters(), decision.response);
  } else if (request.request.has_describe_quorum()) {
    return request.reply->set(describe_quorum());  // as it is now: it rests on nothing that waits to be committed
  } else {
    decision = controller_->handle(request.request, env_.scheduler.now());
  }
  ResponseCache::attach(request.request, decision.response, decision.records);
  const std::size_t bytes = decision.records.ByteSizeLong();
  if (bytes > kRecordsBytesMax) return request.reply->set(too_large(bytes));
  append_records(decision.records);
  answers_.note(decision.records, controller_->image().offset());
  // Also without records of its own an answer may rest on some that are not committed yet.
  const Offset index = controller_->image().offset();
  if (index <= image_->offset()) return request.reply->set(std::move(decision.response));
  waiting_.emplace(index, Waiting{std::move(decision.response), std::move(request.reply)});
}

void Node::Impl::acknowledge() {
  while (!waiting_.empty() && waiting_.begin()->first <= image_->offset()) {
    const auto first = waiting_.begin();
    first->second.reply->set(std::move(first->second.response));
    waiting_.erase(first);
  }
}

void Node::Impl::report_committed(const raft::Entry& entry, const ClusterImage& after) {
  if (!leads()) return;  // also before its controller is active: what an earlier one appended commits then
  MetadataBatch batch;
  ORDEAL_CHECK(batch.ParseFromString(entry.data), "an entry that was replayed does not parse");
  std::set<NodeId> brokers;
  std::set<std::pair<Uuid, PartitionId>> partitions;
  for (const MetadataRecord& record : batch.records()) {
    if (record.has_register_broker()) brokers.insert(record.register_broker().broker_id());
    if (record.has_fence_broker()) brokers.insert(record.fence_broker().broker_id());
    if (record.has_unfence_broker()) brokers.insert(record.unfence_broker().broker_id());
    if (record.has_broker_shutting_down()) brokers.insert(record.broker_shutting_down().broker_id());
    if (record.has_partition())
      partitions.emplace(uuid_from_bytes(record.partition().topic_id()), record.partition().partition());
    if (record.has_partition_change())
      partitions.emplace(uuid_from_bytes(record.partition_change().topic_id()), record.partition_change().partition());
  }
  for (const NodeId id : brokers)
    if (const BrokerImage* broker = after.broker(id)) report_broker(*broker, entry.index);
  for (const auto& [id, number] : partitions)
    if (const TopicPtr topic = after.topic(id)) report_partition(*topic, number, entry.index);
}

void Node::Impl::report_broker(const BrokerImage& broker, Offset index) {
  env_.trace.debug("controller.broker", {{"broker", broker.id},
                                         {"broker_epoch", broker.epoch},
                                         {"fenced", broker.fenced ? 1 : 0},
                                         {"in_shutdown", broker.shutting_down ? 1 : 0},
                                         {"index", index}});
}

void Node::Impl::report_partition(const TopicImage& topic, PartitionId number, Offset index) {
  const PartitionImage& partition = topic.partitions[static_cast<std::size_t>(number)];
  const std::string isr = fmt::format("{}", fmt::join(partition.isr, ","));
  const std::string elr = fmt::format("{}", fmt::join(partition.elr, ","));
  const std::string replicas = fmt::format("{}", fmt::join(partition.replicas, ","));
  const std::string adding = fmt::format("{}", fmt::join(all_but(partition.target, partition.origin), ","));
  const std::string* min_isr = topic.config(Controller::kMinIsr);
  env_.trace.debug("controller.partition", {{"topic", std::string_view(topic.name)},
                                            {"partition", number},
                                            {"leader", partition.leader},
                                            {"leader_epoch", partition.leader_epoch},
                                            {"partition_epoch", partition.partition_epoch},
                                            {"isr", std::string_view(isr)},
                                            {"elr", std::string_view(elr)},
                                            {"replicas", std::string_view(replicas)},
                                            {"adding", std::string_view(adding)},
                                            {"topic_min_isr", min_isr == nullptr ? "" : std::string_view(*min_isr)},
                                            {"index", index}});
}

}  // namespace ordeal::meta
