// poll-skip: a consumer went from one offset to a later one although something committed stands between.
//
// It was served the later offset, so everything below was committed and readable then: no timing is needed. What
// counts as standing between is what the auditor or another consumer found; gaps that nobody filled are control
// batches or aborted records. Offsets below the audited log start may have been removed meanwhile, so such a skip is unproven. To
// a reader with read_committed what a marker aborted, or no marker ended, is not there.
//
// Or it read on behind a cut: what it had read last is another record now, and what it read next stands there in the very
// epoch in which it was read. Logs that agree on one record agree on all before it, so the cut had been made by then.
// Clients that check leader epochs (KIP-320) are told of it and go back; only they are held to it, and say so.
#include "checker/properties/checks/checks.h"

#include <algorithm>

namespace ordeal::checker {
namespace {

bool audited(const Partition& partition, std::size_t at) {
  return at < partition.slot.size() && (partition.seen[at] & kSlotAudited) != 0;
}

bool behind_cut(const Index& index, const Journal& journal, const Partition& partition, const Jump& jump) {
  const auto& config = index.history->files[jump.after.file].header.config;
  const auto checks = config.find("check.truncation");
  if (checks == config.end() || checks->second != "true") return false;
  const history::Record& last = index.record(jump.before);
  const history::Record& next = index.record(jump.after);
  const std::size_t from = partition.map.find(jump.from);
  const std::size_t to = partition.map.find(jump.to);
  if (last.function != history::Function::read || !audited(partition, from) || !audited(partition, to)) return false;
  if (!journal.shown_to(jump.after.file, jump.object, from)) return false;
  return (partition.slot[from] & history::kNoValue) != last.value() && partition.slot[to] == next.packed &&
         next.leader_epoch() != kNoEpoch;
}

// Whether what was read after the jump stands there still. If not, the log was cut and written anew since, and what the
// audit finds before that offset says nothing about what stood there then.
bool same_log(const Index& index, const Partition& partition, const Jump& jump) {
  if (!partition.decides(jump.to)) return true;
  const std::size_t at = partition.map.find(jump.to);
  if (!audited(partition, at)) return false;
  history::Record there;
  there.packed = partition.slot[at];
  const history::Record& read = index.record(jump.after);
  // The same value in another epoch was sent again after the cut.
  const bool epochs_known = there.leader_epoch() != kNoEpoch && read.leader_epoch() != kNoEpoch;
  return there.value() == read.value() && (!epochs_known || there.leader_epoch() == read.leader_epoch());
}

// Epochs never fall from one record of a log to the next: what has another one than its place allows stood there before a
// cut, or came after it.
bool between(const Index& index, const Partition& partition, std::size_t at, const Jump& jump) {
  history::Record there;
  there.packed = partition.slot[at];
  const auto in_order = [](LeaderEpoch first, LeaderEpoch second) {
    return first == kNoEpoch || second == kNoEpoch || first <= second;
  };
  const history::Record& before = index.record(jump.before);
  const bool read_before = before.function == history::Function::read;
  return (!read_before || in_order(before.leader_epoch(), there.leader_epoch())) &&
         in_order(there.leader_epoch(), index.record(jump.after).leader_epoch());
}

}  // namespace

void check_polls(const Index& index, const Journal& journal, Findings& findings) {
  for (const Jump& jump : index.jumps) {
    const Partition& partition = index.partitions[jump.object];
    const auto passed_over = [&](Prop prop, std::int64_t offset, Symptom symptom = Symptom::plain) {
      Finding finding{prop, symptom, jump.object, offset, jump.to, partition.value_at(offset), history::kNoValue};
      finding.refs = {jump.before, jump.after, {}};
      finding.to_ns = jump.time_ns;
      findings.add(finding);
    };
    if (behind_cut(index, journal, partition, jump)) {
      passed_over(&kPollSkip, jump.from);
      continue;
    }
    if (!same_log(index, partition, jump)) continue;
    for (std::size_t at = partition.map.lower_bound(jump.from + 1); at < partition.slot.size(); ++at) {
      const std::int64_t offset = partition.map.offset_at(at);
      if (offset >= jump.to) break;
      if (partition.slot[at] == kEmptySlot || !journal.shown_to(jump.after.file, jump.object, at)) continue;
      if (!between(index, partition, at, jump)) continue;
      // What the audit does not find there any more was lost meanwhile: vanished-read judges that.
      if (partition.decides(offset) && (partition.seen[at] & kSlotAudited) == 0) continue;
      passed_over(jump.same_poll ? &kIntPollSkip : &kPollSkip, offset, partition.removed(offset) ? Symptom::unproven : Symptom::plain);
      if (!partition.removed(offset)) break;
      at = partition.map.lower_bound(partition.log_start) - 1;
    }
  }
}

}  // namespace ordeal::checker
