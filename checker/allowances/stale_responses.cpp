// Responses of a leader or coordinator that had not yet learned of its successor.
#include <fmt/format.h>

#include <ranges>

#include "checker/allowances/causes.h"

namespace ordeal::checker {
namespace {

class StaleResponses final : public Causes {
 public:
  using Causes::Causes;

  Allowance* match(Finding& anomaly) override {
    if (anomaly.symptom == Symptom::rejected && anomaly.other_offset < 0) return match_rejection(anomaly);
    if (anomaly.symptom == Symptom::unassigned) return match_generation(anomaly);
    if (anomaly.gain != nullptr) return of_coordinator(anomaly.gain->group, anomaly.gain->at_ns, anomaly.gain->read_ns);
    if (anomaly.symptom != Symptom::outdated) return nullptr;
    if (anomaly.answer != nullptr)
      return of_coordinator(anomaly.answer->group, anomaly.answer->invoke_ns, anomaly.answer->end_ns);
    return anomaly.prop == &kEndOffsetRegression ? match_end_offset(anomaly)
                                                 : of_any_leader(anomaly, anomaly.from_ns, anomaly.to_ns);
  }

 private:
  struct Rejected {
    LeaderEpoch written_in = kNoEpoch;
    bool after_unacknowledged = false;  // the producer's previous batch
  };

  // A deposed leader lacks only the batches of later epochs. But any leader may have lacked an unacknowledged batch.
  Allowance* match_rejection(const Finding& anomaly) {
    if (rejected_.empty()) index_rejected();
    const Send& send = index.sends[anomaly.value];
    const Rejected record = rejected_[anomaly.value];
    Allowance* deposed = has_one_candidate(partition_of(anomaly).name)
                             ? nullptr
                             : of_leader(anomaly, send.invoke_ns, end_of(send), kNoEpoch,
                                         record.written_in == kNoEpoch ? INT32_MAX : record.written_in - 1);
    if (deposed != nullptr || !record.after_unacknowledged || !evidence.troubled_between(send.invoke_ns, end_of(send)))
      return deposed;
    return stored(
        {.kind = &kDeposedLeader,
         .cause = "the previous batch was not acknowledged, so the broker that rejected this one may have lacked it",
         .observed = false,
         .where = partition_of(anomaly).name});
  }

  // If one broker has always been the whole ISR, no other can have led, even in an epoch that the watcher missed.
  [[nodiscard]] bool has_one_candidate(const TopicPartition& name) const {
    const std::vector<IsrState>& states = evidence.story(name).isr;
    return !settings.unclean && !states.empty() && std::ranges::all_of(states, [&](const IsrState& state) {
      return state.isr.size() == 1 && state.isr == states.front().isr;
    });
  }

  void index_rejected() {
    for (const Partition& partition : index.partitions) {
      std::map<std::uint32_t, bool> unacknowledged;  // by process
      for (const std::uint64_t packed : partition.slot) {
        const history::Record record{.packed = packed};
        const Send* send = index.send_of(record.value());
        if (send == nullptr) continue;
        if ((send->flags & kOutOfOrder) != 0)
          rejected_.emplace(record.value(), Rejected{record.leader_epoch(), unacknowledged[send->process]});
        else
          unacknowledged[send->process] = send->state != Sent::ok;
      }
    }
  }

  // A classic generation is replicated when its assignment is, but a coordinator accepts commits in it as soon as
  // JoinGroup has returned it. The next coordinator then resumes from the generation before, and issues this one again.
  Allowance* match_generation(const Finding& anomaly) {
    constexpr std::uint64_t kPropagationNs = 1'000'000'000;  // from the controller's decision to the new leader
    const std::string& group = journal.groups[anomaly.commit->group];
    const std::vector<TopicPartition> partitions = evidence.partitions_of_group(group, settings.offsets_partitions);
    bool traced = !partitions.empty();
    for (const TopicPartition& name : partitions) {
      traced &= evidence.is_fully_traced(name);
      for (const Reign& epoch : evidence.story(name).reigns | std::views::drop(1))
        if (epoch.not_before_ns <= anomaly.to_ns && anomaly.from_ns <= epoch.from_ns + kPropagationNs)
          return stored({.kind = &kReissuedGeneration,
                         .cause = fmt::format("n{} loaded group {} at {}, before its generation had an assignment",
                                              epoch.leader, group, clock(epoch.from_ns)),
                         .where = name});
    }
    if (traced || !evidence.troubled_between(anomaly.from_ns, anomaly.to_ns)) return nullptr;
    return stored({.kind = &kReissuedGeneration,
                   .cause = "the coordinator of group " + group + " may have changed, which was not recorded",
                   .observed = false});
  }

  // Brokers that report no epoch predate KIP-207, so even their new leader may return a lower end offset at first.
  Allowance* match_end_offset(const Finding& anomaly) {
    const std::uint64_t asked_ns = index.record(anomaly.refs[1]).time_ns;
    const LeaderEpoch epoch = index.record(anomaly.refs[2]).leader_epoch();
    if (epoch == kNoEpoch) return of_any_leader(anomaly, asked_ns, anomaly.to_ns);
    Allowance* found = of_leader(anomaly, asked_ns, anomaly.to_ns, epoch, INT32_MAX);
    const bool superseded = anomaly.refs[0].valid() && index.record(anomaly.refs[0]).leader_epoch() > epoch;
    if ((found != nullptr && found->observed) || !superseded || evidence.is_fully_traced(partition_of(anomaly).name))
      return found;
    return stored({.kind = &kDeposedLeader,
                   .cause = fmt::format("the leader of epoch {} responded after a later one had", epoch),
                   .where = partition_of(anomaly).name});
  }

  Allowance* of_leader(const Finding& anomaly, std::uint64_t from_ns, std::uint64_t to_ns, LeaderEpoch lowest,
                       LeaderEpoch highest) {
    const TopicPartition& name = partition_of(anomaly).name;
    for (const DeposedLeader& leader : deposed_leaders(name)) {
      if (leader.epoch < lowest || leader.first_epoch > highest || !leader.overlaps(from_ns, to_ns)) continue;
      return stored({.kind = &kDeposedLeader,
                     .cause = fmt::format("n{} was deposed after leader epoch {}, and may not have known it yet",
                                          leader.node, leader.epoch),
                     .where = name,
                     .from_ns = leader.from_ns,
                     .to_ns = leader.to_ns});
    }
    return evidence.is_fully_traced(name) ? nullptr : of_any_leader(anomaly, from_ns, to_ns);
  }

  Allowance* of_any_leader(const Finding& anomaly, std::uint64_t from_ns, std::uint64_t to_ns) {
    const TopicPartition& name = partition_of(anomaly).name;
    if (!leader_changes_.contains(name)) leader_changes_[name] = evidence.leader_doubt(name);
    return within(leader_changes_[name], from_ns, to_ns,
                  {.kind = &kDeposedLeader, .cause = "the leader", .where = name});
  }

  Allowance* of_coordinator(std::uint32_t group, std::uint64_t from_ns, std::uint64_t to_ns) {
    if (!coordinator_changes_.contains(group))
      coordinator_changes_[group] = evidence.coordinator_doubt(journal.groups[group], settings.offsets_partitions);
    return within(coordinator_changes_[group], from_ns, to_ns,
                  {.kind = &kDeposedCoordinator, .cause = "the coordinator of group " + journal.groups[group]});
  }

  // Observed changes come first in `spans`.
  Allowance* within(const std::vector<Evidence::Span>& spans, std::uint64_t from_ns, std::uint64_t to_ns,
                    Allowance allowance) {
    for (const Evidence::Span& span : spans) {
      allowance.from_ns = span.from_ns;
      allowance.to_ns = span.to_ns;
      if (!allowance.overlaps(from_ns, to_ns)) continue;
      allowance.observed = span.observed;
      allowance.cause +=
          span.observed ? fmt::format(" changed at {}, and the old one may not have known it yet", clock(span.from_ns))
                        : " may have changed, which was not recorded";
      return stored(std::move(allowance));
    }
    return nullptr;
  }

  std::map<std::uint64_t, Rejected> rejected_;  // the values that were rejected as out of order
  std::map<TopicPartition, std::vector<Evidence::Span>> leader_changes_;
  std::map<std::uint32_t, std::vector<Evidence::Span>> coordinator_changes_;  // by group
};

}  // namespace

std::unique_ptr<Causes> stale_responses(Scope& scope) { return std::make_unique<StaleResponses>(scope); }

}  // namespace ordeal::checker
