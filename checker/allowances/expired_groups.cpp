// A coordinator may delete a group that has neither members nor offsets. Its generations then begin at 1 again.
#include "checker/allowances/causes.h"

namespace ordeal::checker {
namespace {

class ExpiredGroups final : public Causes {
 public:
  explicit ExpiredGroups(Scope& run) : Causes(run), first_offset_ns_(journal.groups.size(), kForever) {
    for (const OffsetCommit& commit : journal.commits) {
      const bool took_effect = commit.txn == kNone || journal.txns[commit.txn].ended == Ended::committed;
      if (commit.state == Sent::ok && took_effect && commit.group != kNone)
        first_offset_ns_[commit.group] = std::min(first_offset_ns_[commit.group], commit.end_ns);
    }
  }

  Allowance* match(Finding& anomaly) override {
    if (!is_one_of(anomaly.prop, {&kDoubleOwnership, &kFencedCommit})) return nullptr;
    const OffsetCommit& second = *anomaly.commit;
    const std::uint64_t first_end_ns = index.record(anomaly.proof.at(1)).time_ns;
    if (std::min(first_end_ns, second.end_ns) >= first_offset_ns_[second.group]) return nullptr;
    return stored(
        {.kind = &kExpiredGroup,
         .cause = "the group " + journal.groups[second.group] + " may have been deleted before it had offsets",
         .observed = false,
         .to_ns = first_offset_ns_[second.group]});
  }

 private:
  std::vector<std::uint64_t> first_offset_ns_;  // per group
};

}  // namespace

std::unique_ptr<Causes> expired_groups(Scope& scope) { return std::make_unique<ExpiredGroups>(scope); }

}  // namespace ordeal::checker
