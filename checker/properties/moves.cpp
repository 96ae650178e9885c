// The property of reassignments, unsafe-move: its check, explanation and description.
//
// The members of the ISR store the committed records. A change that removes replicas must leave min.insync.replicas of
// them, unless the ISR was smaller before or fewer replicas remain. Replicas that were being added do not count towards
// the earlier ISR, because a cancelled reassignment may drop them.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "checker/properties/checks/checks_groups.h"
#include "checker/properties/checks/coverage.h"
#include "checker/properties/story.h"

namespace ordeal::checker {
namespace {

constexpr Area kReassignmentArea{"Reassignment", "reassigning replicas does not endanger committed records"};

void check_removals(Scope& scope, std::uint16_t object) {
  for (const Removal& removal : scope.evidence.removals(scope.index.partitions[object].name)) {
    scope.findings.looked(&kUnsafeMove);
    const auto had =
        std::ranges::count_if(removal.before.isr, [&](NodeId id) { return !removal.before.adding.contains(id); });
    const auto owed = std::min<std::ptrdiff_t>({had, scope.settings.min_isr, std::ssize(removal.after.replicas)});
    if (std::ssize(removal.after.isr) >= owed) continue;
    scope.findings.add({.prop = &kUnsafeMove, .object = object, .from_ns = removal.t_ns, .to_ns = removal.t_ns});
  }
}

void explain_unsafe_move(Story& explanation, const Finding& finding) {
  const auto placed = [](const Placement& placement) {
    return fmt::format("replicas {}; ISR {}", fmt::join(placement.replicas, ", "), fmt::join(placement.isr, ", "));
  };
  explanation.title() = fmt::format("a reassignment left too few in-sync replicas of {}", explanation.where());
  for (const Removal& removal : explanation.evidence().removals(explanation.index().partitions[finding.object].name)) {
    if (removal.t_ns != finding.from_ns) continue;
    explanation.line("before the change: " + placed(removal.before));
    explanation.line(fmt::format("at {} the controller committed partition epoch {}: {}", explanation.at(removal.t_ns),
                                 removal.partition_epoch, placed(removal.after)));
  }
}

}  // namespace

constexpr PropertyKind kUnsafeMove{
    .name = "unsafe-move",
    .title = "replicas are removed only when enough others are in sync",
    .says =
        "A reassignment never shrinks the ISR below min.insync.replicas, unless the ISR was already that small or "
        "fewer replicas remain (internal topics are not checked).",
    .broken = "a reassignment left too few in-sync replicas",
    .area = &kReassignmentArea,
    .needs = &Journal::has_moves,
    .rules = "moves",
    .check_partition = check_removals,
    .without_witness = [](const Finding& /*finding*/, const Journal& /*journal*/) { return true; },
    .explain = explain_unsafe_move,
    .unchecked = coverage::replica_removals,
    .secondary = true};

}  // namespace ordeal::checker
