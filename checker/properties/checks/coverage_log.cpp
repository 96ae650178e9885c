// The evidence that the properties of writes and reads need.
#include <algorithm>

#include "checker/properties/checks/checks.h"
#include "checker/properties/checks/coverage.h"

namespace ordeal::checker::coverage {
namespace {

constexpr const char* kNoRecords = "neither a consumer nor the final read returned a record";
constexpr const char* kNoBatches = "the final read recorded no raw batches";
constexpr const char* kNoReads = "no consumer received a record";

bool counted(const Scope& scope, Prop prop) { return scope.findings.of(prop).looked > 0; }

bool has_records(const Scope& scope) { return scope.index.counts.reads + scope.index.counts.audited > 0; }

bool has_batches(const Scope& scope) {
  return std::ranges::any_of(scope.index.partitions, [](const Partition& one) { return !one.batches.empty(); });
}

// Whether `holds(partition, slot)` is true of any offset at which a record was seen.
template <class Predicate>
bool any_record(const Scope& scope, Predicate holds) {
  for (const Partition& partition : scope.index.partitions)
    for (std::size_t at = 0; at < partition.slot.size(); ++at)
      if (partition.slot[at] != kEmptySlot && holds(partition, at)) return true;
  return false;
}

bool any_offset_read_twice(const Scope& scope) {
  const auto both = [](const Partition& partition, std::size_t at) {
    return (partition.seen[at] & kSlotRead) != 0 && (partition.seen[at] & kSlotAudited) != 0;
  };
  if (scope.index.counts.reads == 0) return false;
  if (any_record(scope, both)) return true;
  std::uint64_t offsets = 0;
  for (const Partition& partition : scope.index.partitions)
    offsets += partition.slot.size() - static_cast<std::size_t>(std::ranges::count(partition.slot, kEmptySlot));
  return scope.index.counts.reads + scope.index.counts.audited > offsets;
}

// A gap in the offsets is a skip only if another reader found a record in it.
std::string unless_read_twice(const Scope& scope, const std::string& reason) {
  if (!reason.empty()) return reason;
  return unless(any_offset_read_twice(scope), "neither the final read nor a second consumer read the same offsets");
}

}  // namespace

std::string acknowledged_writes(const Scope& scope) {
  const Index& index = scope.index;
  if (index.counts.sends_ok == 0) return "no write was acknowledged";
  for (std::uint64_t value = 0; value < index.sends.size(); ++value) {
    const Send& send = index.sends[value];
    if (send.state != Sent::ok) continue;
    const Partition& partition = index.partitions[send.object];
    if (!may_be_deleted(partition, value, send.offset) && final_read_covers(partition, send)) return {};
  }
  return "the final read covered no acknowledged write: it ended early, or retention had removed them";
}

std::string audited_reads(const Scope& scope) {
  if (scope.index.counts.reads == 0) return kNoReads;
  const auto covered = [](const Partition& partition, std::size_t at) {
    const std::int64_t offset = partition.map.offset_at(at);
    return (partition.seen[at] & kSlotRead) != 0 && partition.decides(offset) &&
           !partition.superseded(partition.value_at(offset), offset);
  };
  return unless(any_record(scope, covered), "the final read covered no offset that a consumer had received");
}

std::string offsets_seen_twice(const Scope& scope) {
  const auto acknowledged = [](const Partition& partition, std::size_t at) { return partition.ack[at] != kEmptySlot; };
  const bool by_acks = scope.settings.acks == Acks::all && any_record(scope, acknowledged);
  return unless(by_acks || any_offset_read_twice(scope),
                "no offset was read twice, or read after an acknowledgement with acks=all");
}

std::string sent_records(const Scope& scope) {
  const auto seen = [](const Send& send) { return (send.flags & (kRead | kAudited)) != 0; };
  return unless(std::ranges::any_of(scope.index.sends, seen), "no record that a producer sent was read back");
}

std::string rejected_writes(const Scope& scope) {
  if (scope.index.counts.sends_fail == 0) return "no write failed with an error that proves it was not appended";
  return any_records(scope);
}

std::string any_records(const Scope& scope) { return unless(has_records(scope), kNoRecords); }

std::string several_partitions(const Scope& scope) {
  if (scope.index.partitions.size() < 2) return "the run read only one partition";
  return sent_records(scope);
}

std::string sequential_sends(const Scope& scope) {
  return unless(counted(scope, &kNonmonotonicSend),
                "no producer sent a record after its previous one to that partition had been acknowledged");
}

std::string pipelined_sends(const Scope& scope) {
  return unless(counted(scope, &kIntNonmonotonicSend),
                "no producer had two acknowledged records in flight to one partition at the same time");
}

std::string real_time_pairs(const Scope& scope) {
  return unless(counted(scope, &kRealTimeOrder),
                "no acknowledged write began after another write to its partition had been acknowledged");
}

std::string batch_epochs(const Scope& scope) {
  if (!has_batches(scope)) return kNoBatches;
  return unless(counted(scope, &kLogEpochOrder), "no partition has two batches that carry a leader epoch");
}

std::string batch_sequences(const Scope& scope) {
  if (!has_batches(scope)) return kNoBatches;
  return unless(counted(scope, &kBrokenSequence), "no partition has two batches of one producer id and epoch");
}

std::string reads_during_sends(const Scope& scope) {
  if (scope.index.counts.reads == 0) return kNoReads;
  return unless(counted(scope, &kReadBeforeWrite), "no consumer received a record before the last send began");
}

std::string end_offsets(const Scope& scope) {
  bool has_end = false;
  bool with_epoch = false;
  for (const Partition& partition : scope.index.partitions) {
    has_end |= !partition.ends.empty();
    with_epoch |= std::ranges::any_of(partition.ends, [](const EndAnswer& end) { return end.epoch != kNoEpoch; });
  }
  if (!has_end) return "no client received the end offset of a partition";
  if (!with_epoch) return "the ListOffsets responses carry no leader epoch, so each may come from a deposed leader";
  return unless(counted(scope, &kEndOffsetRegression),
                "no leader returned an end offset after an earlier one that it had to know");
}

std::string successive_polls(const Scope& scope) {
  if (scope.index.counts.reads == 0) return kNoReads;
  return unless(counted(scope, &kNonmonotonicPoll), "no consumer continued a partition from a known position");
}

std::string polls_of_several_records(const Scope& scope) {
  if (scope.index.counts.reads == 0) return kNoReads;
  return unless(counted(scope, &kIntNonmonotonicPoll), "no poll returned two ordered records of one partition");
}

std::string skips_between_polls(const Scope& scope) { return unless_read_twice(scope, successive_polls(scope)); }

std::string skips_within_polls(const Scope& scope) { return unless_read_twice(scope, polls_of_several_records(scope)); }

}  // namespace ordeal::checker::coverage
