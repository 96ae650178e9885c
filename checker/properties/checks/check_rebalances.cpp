// poll-skip and nonmonotonic-poll where a group gave the position: the first record that a member reads of a partition
// it was just given.
//
// It begins at the committed offset, asked for after it was given the partition. So it begins at or above the lowest
// offset that can have been committed then (nonmonotonic-poll), and leaves out nothing from the highest that can have
// been committed before it read (poll-skip). Where nothing was certainly committed it may begin where
// auto.offset.reset says: then only records that nobody can have committed beyond are missed, with `earliest`.
#include <algorithm>

#include "checker/properties/checks/register.h"

namespace ordeal::checker {
namespace {

class Rebalances {
 public:
  explicit Rebalances(Scope& scope) : scope_(scope), registers_(registers_of(scope)) {
    for (const auto& [key, reg] : registers_) bounds_.emplace(key, BoundsOf(reg));
  }

  void gain(const Gain& gain) {
    if (gain.first < 0) return;
    const Partition& partition = scope_.index.partitions[gain.object];
    Bounds bounds;
    if (const auto known = bounds_.find({gain.group, gain.object}); known != bounds_.end())
      bounds = known->second.at(gain.at_ns, gain.read_ns, scope_.journal.read_committed[gain.file]);
    std::int64_t from = bounds.high;
    if (bounds.latest == nullptr) {
      if (scope_.settings.reset_latest || partition.log_start < 0) return;
      from = std::max(from, partition.log_start);
    } else if (bounds.high > partition.position) {
      return;  // beyond what is there: auto.offset.reset decides
    } else if (gain.first < bounds.low) {
      return tell(&kNonmonotonicPoll, gain, bounds, gain.first, bounds.low);
    }
    if (const auto skipped = first_skipped(scope_, gain, std::max(from, partition.highest_start)))
      tell(&kPollSkip, gain, bounds, *skipped, gain.first);
    else if (const auto perhaps_deleted = first_skipped(scope_, gain, from))
      tell(&kPollSkip, gain, bounds, *perhaps_deleted, gain.first, Symptom::unproven);
  }

 private:
  void tell(Prop prop, const Gain& gain, const Bounds& bounds, std::int64_t offset, std::int64_t other, Symptom symptom = Symptom::plain) {
    Finding finding{prop, symptom, gain.object, offset, other};
    finding.value = scope_.index.partitions[gain.object].value_at(offset);
    finding.proof = {gain.gain, gain.read};
    if (bounds.latest != nullptr && bounds.latest->commit != nullptr) {
      const OffsetCommit& commit = *bounds.latest->commit;
      finding.cite({commit.invoke, commit.done});
      if (commit.txn != kNone)
        finding.cite({scope_.journal.txns[commit.txn].commit, scope_.journal.txns[commit.txn].end});
    }
    finding.gain = &gain;
    finding.from_ns = gain.at_ns;
    finding.to_ns = gain.read_ns;
    scope_.findings.add(finding);
  }

  Scope& scope_;
  const Registers& registers_;
  std::map<std::pair<std::uint32_t, std::uint16_t>, BoundsOf> bounds_;
};

}  // namespace

void check_rebalances(Scope& scope) {
  if (scope.journal.gains.empty()) return;
  Rebalances rebalances(scope);
  for (const Gain& gain : scope.journal.gains) rebalances.gain(gain);
}

}  // namespace ordeal::checker
