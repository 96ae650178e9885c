#include "broker/meta/controller_invariants.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "broker/base/invariant.h"
#include "broker/meta/node_lists.h"

namespace ordeal::meta {
namespace {

class DecisionRules {
 public:
  DecisionRules(const ControllerConfig& config, const ClusterImage& before, const ClusterImage& after,
                const ControllerRequest& request)
      : config_(&config), before_(&before), after_(&after), request_(&request) {}

  void check(const ControllerResponse& response) const {
    for (const auto& [id, topic] : after_->topics_by_id()) {
      for (PartitionId number = 0; number < std::ssize(topic->partitions); ++number) {
        const PartitionImage& now = *topic->partition(number);
        const PartitionImage* was = before_->partition(id, number);
        const Change change{*topic, number, was == nullptr ? now : *was, now};
        check_state(change);
        if (change.was == now) continue;
        check_isr(change);
        check_elr(change);
        if (now.leader != change.was.leader && now.leader != kNoNode) check_election(change);
        check_reassignment(change);
      }
    }
    check_brokers();
    check_requested_reassignments(response.move_partitions());
  }

 private:
  struct Change {
    const TopicImage& topic;
    PartitionId number;
    const PartitionImage& was;
    const PartitionImage& now;

    [[nodiscard]] std::string text() const {
      const auto state = [](const PartitionImage& one) {
        return fmt::format("leader {}, replicas {}, ISR {}, ELR {}", one.leader, one.replicas, one.isr, one.elr);
      };
      return fmt::format("{}-{} went from {} to {}", topic.name, number, state(was), state(now));
    }
  };

  [[nodiscard]] bool is_active(NodeId id) const {
    return after_->broker(id) != nullptr && after_->broker(id)->active();
  }

  [[nodiscard]] const std::string* setting(const TopicImage& topic, std::string_view key) const {
    return topic.config(key) != nullptr ? topic.config(key) : after_->changed_broker_config(config_->self, key);
  }

  [[nodiscard]] std::int32_t configured_min_isr(const TopicImage& topic) const {
    const std::string* set = setting(topic, Controller::kMinIsr);
    return set == nullptr ? config_->min_insync_replicas : std::stoi(*set);
  }

  [[nodiscard]] bool allows_unclean_election(const TopicImage& topic) const {
    const std::string* set = setting(topic, "unclean.leader.election.enable");
    return set == nullptr ? config_->unclean_leader_election : *set == "true";
  }

  [[nodiscard]] const AlterPartitionRequest::Partition* proposal_for(const Change& change) const {
    const auto& proposals = request_->alter_partition().partitions();
    const auto found = std::ranges::find_if(proposals, [&](const AlterPartitionRequest::Partition& one) {
      return one.partition() == change.number && uuid_from_bytes(one.topic_id()) == change.topic.id;
    });
    return found == proposals.end() ? nullptr : &*found;
  }

  // Whether this decision registers a new incarnation that may lack records of the previous one.
  [[nodiscard]] bool has_lost_data(NodeId id) const {
    const BrokerImage* was = before_->broker(id);
    const BrokerImage* now = after_->broker(id);
    if (was == nullptr || now == nullptr || was->incarnation == now->incarnation) return false;
    const BrokerRegistrationRequest& registration = request_->broker_registration();
    return !registration.log_kept() || !(was->log_durable || registration.previous_broker_epoch() == was->epoch);
  }

  void check_state(const Change& change) const {
    const PartitionImage& now = change.now;
    const auto active = [this](NodeId id) { return is_active(id); };
    ORDEAL_INVARIANT("ActiveLeader", now.leader == kNoNode || is_active(now.leader),
                     "a fenced or stopping broker leads: {}", change.text());
    const auto& candidates = now.isr.empty() && now.elr.empty() ? now.last_known_elr : now.elr;
    ORDEAL_INVARIANT(
        "ActiveLeader",
        now.leader != kNoNode || (std::ranges::none_of(now.isr, active) && std::ranges::none_of(candidates, active)),
        "an eligible replica is active, but was not elected: {}", change.text());
    const bool has_lost_leader =
        now.leader == kNoNode && change.was.leader != kNoNode && proposal_for(change) == nullptr;
    ORDEAL_INVARIANT(
        "ActiveLeader",
        !has_lost_leader || !allows_unclean_election(change.topic) || std::ranges::none_of(now.replicas, active),
        "an unclean election is allowed, but was not held: {}", change.text());
    ORDEAL_INVARIANT("EligibleReplicas",
                     now.elr.empty() || std::ssize(now.isr) < now.min_isr(configured_min_isr(change.topic)),
                     "replicas stay eligible although the ISR can commit without them: {}", change.text());
    for (const NodeId id : now.replicas)
      ORDEAL_INVARIANT("EligibleReplicas", !(now.in_isr(id) || now.in_elr(id)) || !has_lost_data(id),
                       "node {} stays eligible after an unclean shutdown: {}", id, change.text());
  }

  void check_isr(const Change& change) const {
    const AlterPartitionRequest::Partition* proposal = proposal_for(change);
    if (proposal == nullptr || proposal->new_isr().empty()) {
      for (const NodeId id : change.now.isr)
        ORDEAL_INVARIANT("IsrProposal", change.was.in_isr(id) || id == change.now.leader,
                         "node {} joined the ISR without a proposal: {}", id, change.text());
      return;
    }
    const AlterPartitionRequest& request = request_->alter_partition();
    const BrokerImage* sender = before_->broker(request.broker_id());
    ORDEAL_INVARIANT("IsrProposal",
                     sender != nullptr && sender->id == change.was.leader && sender->epoch == request.broker_epoch() &&
                         proposal->leader_epoch() == change.was.leader_epoch &&
                         proposal->partition_epoch() == change.was.partition_epoch,
                     "an outdated proposal of node {} was accepted: {}", request.broker_id(), change.text());
    for (const auto& member : proposal->new_isr()) {
      const NodeId id = member.broker_id();
      ORDEAL_INVARIANT("IsrProposal",
                       change.was.in_isr(id) || (is_active(id) && after_->broker(id)->epoch == member.broker_epoch()),
                       "node {} joined the ISR while inactive, or for an earlier incarnation: {}", id, change.text());
    }
  }

  void check_elr(const Change& change) const {
    const auto was_eligible = [&](NodeId id) { return change.was.in_isr(id) || change.was.in_elr(id); };
    ORDEAL_INVARIANT("EligibleReplicas", std::ranges::all_of(change.now.elr, was_eligible),
                     "a replica that was out of sync became eligible: {}", change.text());
    const AlterPartitionRequest::Partition* proposal = proposal_for(change);
    const bool is_unclean = change.now.leader != kNoNode && !was_eligible(change.now.leader) && proposal == nullptr;
    const bool is_withdrawal = proposal != nullptr && proposal->new_isr().empty();
    if (is_unclean || is_withdrawal || change.now.recovering ||
        std::ssize(change.now.isr) >= change.now.min_isr(configured_min_isr(change.topic)))
      return;
    for (const NodeId id : change.now.replicas)
      ORDEAL_INVARIANT("EligibleReplicas",
                       !was_eligible(id) || change.now.in_isr(id) || change.now.in_elr(id) || has_lost_data(id),
                       "node {} has every committed record, but is no longer eligible: {}", id, change.text());
  }

  void check_election(const Change& change) const {
    const NodeId leader = change.now.leader;
    if (change.was.in_isr(leader) || proposal_for(change) != nullptr) return;
    const auto is_candidate = [&](NodeId id) {
      return id != change.was.leader && change.now.has_replica(id) && is_active(id);
    };
    const bool is_eligible = change.was.in_elr(leader);
    ORDEAL_INVARIANT("ElectionOrder",
                     std::ranges::none_of(change.was.isr, is_candidate) &&
                         (is_eligible || std::ranges::none_of(change.was.elr, is_candidate)),
                     "a better candidate was passed over: {}", change.text());
    const bool may_be_unclean = request_->elect_leaders().unclean() || allows_unclean_election(change.topic);
    const auto has_lost = [this](NodeId id) { return has_lost_data(id); };
    const bool is_last_known =
        among(change.was.last_known_elr, leader) && std::ranges::all_of(change.was.elr, has_lost);
    ORDEAL_INVARIANT("ElectionOrder", is_eligible || is_last_known || may_be_unclean,
                     "an unclean election is not allowed: {}", change.text());
    ORDEAL_INVARIANT("ElectionOrder", is_eligible || among(change.was.last_known_elr, leader) || change.now.recovering,
                     "an unclean leader does not have to recover (KIP-704): {}", change.text());
  }

  void check_reassignment(const Change& change) const {
    const PartitionImage& was = change.was;
    const PartitionImage& now = change.now;
    if (!was.moving() || now.moving()) {
      const bool keeps_replicas = std::ranges::all_of(was.replicas, [&](NodeId id) { return now.has_replica(id); });
      ORDEAL_INVARIANT("Reassignment",
                       keeps_replicas && (!now.moving() || now.origin == (was.moving() ? was.origin : was.replicas)),
                       "a replica or the original assignment was dropped early: {}", change.text());
      return;
    }
    ORDEAL_INVARIANT("Reassignment", now.replicas == was.target, "the target was {}, but {}", was.target,
                     change.text());
    const auto is_dispensable = [&](NodeId id) {
      return now.has_replica(id) || (was.is_newcomer(id) && !was.in_isr(id) && !was.in_elr(id));
    };
    const auto needed = std::min(
        std::ssize(was.target),
        std::max<std::ptrdiff_t>(configured_min_isr(change.topic), std::ssize(in_order_of(was.origin, was.isr))));
    ORDEAL_INVARIANT("Reassignment", std::ranges::all_of(was.replicas, is_dispensable) || std::ssize(now.isr) >= needed,
                     "replicas were removed while fewer than {} of the others were in sync: {}", needed, change.text());
  }

  void check_requested_reassignments(const MovePartitionsResponse& response) const {
    const auto& requested = request_->move_partitions().partitions();
    std::set<TopicPartition> seen;  // the last entry for a partition wins
    for (int i = response.partitions_size() - 1; i >= 0; --i) {
      const TopicPartition at{requested[i].topic(), requested[i].partition()};
      if (response.partitions(i).error_code() != 0 || !seen.insert(at).second) continue;
      std::vector<NodeId> wanted(requested[i].replicas().begin(), requested[i].replicas().end());
      if (requested[i].cancel()) wanted = before_->partition(at.topic, at.partition)->origin;
      const std::vector<NodeId>& target = after_->partition(at.topic, at.partition)->replicas_to_be();
      ORDEAL_INVARIANT("Reassignment", target == wanted, "{} is reassigned to {} instead of {}", at.to_string(), target,
                       wanted);
    }
  }

  void check_brokers() const {
    for (const auto& [id, now] : after_->brokers()) {
      const BrokerImage* was = before_->broker(id);
      if (was == nullptr) continue;
      ORDEAL_INVARIANT("BrokerEpoch", was->incarnation == now.incarnation || (now.epoch > was->epoch && now.fenced),
                       "a new incarnation of node {} has the old epoch, or is not fenced", id);
      const BrokerHeartbeatRequest& heartbeat = request_->broker_heartbeat();
      ORDEAL_INVARIANT("BrokerEpoch",
                       !was->fenced || now.fenced ||
                           (heartbeat.broker_epoch() == now.epoch && heartbeat.current_metadata_offset() >= now.epoch),
                       "node {} was unfenced before it had applied its own registration", id);
    }
  }

  const ControllerConfig* config_;
  const ClusterImage* before_;
  const ClusterImage* after_;
  const ControllerRequest* request_;
};

}  // namespace

void assert_legal(const ControllerConfig& config, const ClusterImage& before, const ControllerRequest& request,
                  const MetadataBatch& records, const ControllerResponse& response) {
  if (!invariants_observed() || (records.records().empty() && !response.has_move_partitions())) return;
  ImageBuilder after(before);
  // Records that do not replay stop the controller as soon as they are appended.
  if (after.replay(records, before.offset() + 1)) DecisionRules(config, before, after.view(), request).check(response);
  if (response.has_allocate_producer_ids()) {
    const AllocateProducerIdsResponse& block = response.allocate_producer_ids();
    ORDEAL_INVARIANT("UniqueId",
                     block.first_producer_id() >= before.next_producer_id() &&
                         block.first_producer_id() + block.count() <= after.view().next_producer_id(),
                     "the block of producer ids from {} overlaps another", block.first_producer_id());
  }
}

}  // namespace ordeal::meta
