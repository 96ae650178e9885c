// The effects of faults that ask instead of break: elections, moves, voters, topic settings, and producers that rest.
//
// A request is sent and not waited for: under the faults around it, it may be refused, be late or get lost, and a plan
// is to go on meanwhile. What would leave the metadata to fewer than three voters is not asked for: then one lost disk
// could be too many.
#include <fmt/format.h>

#include <algorithm>

#include "broker/balance/balance.h"
#include "broker/meta/control.pb.h"
#include "faults/plan/targets.h"
#include "simulator/faults/effects.h"

namespace ordeal::sim {
namespace {

std::string topic_of(const plan::Step& step) {
  return step.params.topic.empty() ? step.resolved->partition->topic : step.params.topic;
}

}  // namespace

meta::ControllerRequest settings_request(const std::string& topic,
                                         const std::map<std::string, std::optional<std::string>>& set) {
  meta::ControllerRequest request;
  auto* changed = request.mutable_alter_topic_configs()->add_topics();
  changed->set_name(topic);
  for (const auto& [key, value] : set) {
    auto* config = changed->add_configs();
    config->set_name(key);
    if (value) config->set_value(*value);
  }
  return request;
}

meta::ControllerRequest election_request(const TopicPartition& at, bool unclean) {
  meta::ControllerRequest request;
  auto* body = request.mutable_elect_leaders();
  body->set_unclean(unclean);
  auto* one = body->add_partitions();
  one->set_topic(at.topic);
  one->set_partition(at.partition);
  return request;
}

meta::ControllerRequest reassignment_request(const TopicPartition& at, const std::vector<NodeId>& replicas) {
  meta::ControllerRequest request;
  auto* one = request.mutable_move_partitions()->add_partitions();
  one->set_topic(at.topic);
  one->set_partition(at.partition);
  one->set_cancel(replicas.empty());
  one->mutable_replicas()->Assign(replicas.begin(), replicas.end());
  return request;
}

meta::ControllerRequest voters_request(NodeId node, const std::string& host, bool remove) {
  meta::ControllerRequest request;
  auto* body = request.mutable_alter_voters();
  body->set_remove(remove);
  body->set_node_id(node);
  body->set_host(host);
  body->set_port(plan::listener_port(plan::ListenerClass::control));
  return request;
}

Result<std::string> Effects::pause_clients(bool begins) {
  if (!hooks_.pause_clients) return fail(Errc::unsupported, "this simulation has no clients");
  const int before = pauses_;
  pauses_ += begins ? 1 : -1;
  if ((before == 0) != (pauses_ == 0)) hooks_.pause_clients(pauses_ > 0);
  return begins ? "producers paused" : "producers resumed";
}

Status Effects::send_request(const plan::Step& step, const meta::ControllerRequest& request) const {
  NodeId via = kNoNode;
  for (const NodeId id : world_.nodes()) {
    if (std::ranges::count(step.resolved->from, plan::node_name(id)) > 0) via = id;
  }
  return hooks_.send_request(request, via);
}

Result<std::string> Effects::request_election(const plan::Step& step) {
  const TopicPartition& at = *step.resolved->partition;
  ORDEAL_TRY(send_request(step, election_request(at, step.params.unclean)));
  return fmt::format("requested a leader election for {}/{}", at.topic, at.partition);
}

Result<std::string> Effects::request_deletion(const plan::Step& step) {
  if (!hooks_.delete_records) return fail(Errc::unsupported, "this simulation has no brokers");
  const TopicPartition& at = *step.resolved->partition;
  const Result<Offset> start = hooks_.delete_records(at);
  if (!start) return fail(start.error());
  return fmt::format("requested to delete {}/{} below offset {}", at.topic, at.partition, *start);
}

Result<std::string> Effects::request_reassignment(const plan::Step& step) {
  if (!hooks_.replicas) return fail(Errc::unsupported, "this simulation has no brokers");
  const Result<plan::ReplicaMove> move = plan::move_of(*step.resolved);
  if (!move) return fail(move.error());
  const auto [before, min_isr] = hooks_.replicas(move->at);
  if (before.empty() || replicas_before_.contains(move->at))
    return fail(Errc::not_found, move->at.to_string() + " is already being reassigned, or no longer exists");
  const auto after = balance::with_one_moved(before, move->from, move->to, min_isr);
  if (!after) return fail(after.error());
  ORDEAL_TRY(send_request(step, reassignment_request(move->at, *after)));
  replicas_before_[move->at] = before;
  return "requested a reassignment: " + plan::describe(*move);
}

std::string Effects::revert_reassignment(const plan::Step& step) {
  const auto before = replicas_before_.extract(step.resolved->partition.value_or(TopicPartition{}));
  if (!before || !step.params.back) return "over";
  const Status asked = hooks_.send_request(reassignment_request(before.key(), before.mapped()), kNoNode);
  return asked ? "requested the original replicas" : "not reassigned back: " + asked.error().text;
}

Result<std::string> Effects::request_voter_change(const plan::Step& step) {
  const std::vector<NodeId> voters = hooks_.voters();
  std::string said;
  std::size_t left = voters.size();
  for (const NodeId id : nodes_of(step)) {
    const bool votes = std::ranges::find(voters, id) != voters.end();
    if (votes != step.params.remove || (step.params.remove && left <= plan::kVotersMin)) continue;
    ORDEAL_TRY(send_request(step, voters_request(id, world_.host(id), step.params.remove)));
    left -= step.params.remove ? 1 : 0;
    said += fmt::format("{} {}", said.empty() ? (step.params.remove ? "requested to remove" : "requested to add") : ",",
                        plan::node_name(id));
  }
  if (said.empty()) return fail(Errc::not_found, "there is no voter to add or remove");
  return said;
}

Result<std::string> Effects::request_settings(const plan::Step& step) {
  const std::string topic = topic_of(step);
  const std::map<std::string, std::string> before = hooks_.topic_settings(topic);
  std::map<std::string, std::optional<std::string>> set;
  for (const auto& [key, value] : step.params.set) set[key] = value;
  ORDEAL_TRY(send_request(step, settings_request(topic, set)));
  settings_before_.try_emplace(topic, before);  // faults may overlap, so each restores what preceded the first
  return "requested new settings for " + topic;
}

std::string Effects::restore_settings(const plan::Step& step) {
  const auto before = settings_before_.find(topic_of(step));
  if (before == settings_before_.end()) return "over";
  std::map<std::string, std::optional<std::string>> set;
  for (const auto& [key, value] : step.params.set) {
    const auto old = before->second.find(key);
    set[key] = old == before->second.end() ? std::nullopt : std::optional(old->second);
  }
  const Status asked = hooks_.send_request(settings_request(topic_of(step), set), kNoNode);
  return asked ? "requested the original settings" : "not restored: " + asked.error().text;
}

}  // namespace ordeal::sim
