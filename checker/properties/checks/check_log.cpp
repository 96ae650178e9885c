// What readers and the auditor found in one partition.
//
// duplicate: one value at two offsets.
// vanished-read: an offset that a consumer was served (so it was below the high watermark) is not in the audited log.
#include <algorithm>

#include "checker/properties/checks/checks.h"

namespace ordeal::checker {

void check_log(Index& index, std::uint16_t object, Findings& findings) {
  Partition& partition = index.partitions[object];
  std::map<std::uint64_t, std::vector<std::size_t>> copies;  // the slots of the values that were met twice
  for (std::size_t at = 0; at < partition.slot.size(); ++at) {
    if (at + kPrefetch < partition.slot.size()) index.prefetch_send(partition.slot[at + kPrefetch] & history::kNoValue);
    const std::uint64_t packed = partition.slot[at];
    if (packed == kEmptySlot) continue;
    const std::int64_t offset = partition.map.offset_at(at);
    const std::uint64_t value = packed & history::kNoValue;
    const std::uint8_t seen = partition.seen[at];
    const bool gone = (seen & (kSlotAudited | kSlotConflict)) == 0 && partition.decides(offset);
    if (gone) {
      Finding finding{&kVanishedRead, Symptom::plain, object, offset, -1, value, history::kNoValue};
      findings.add(finding);
    }
    if (value >= index.sends.size()) continue;
    Send& send = index.sends[value];
    if (send.object != object || send.state == Sent::never) continue;
    if ((send.flags & kPlaced) != 0) copies.try_emplace(value);
    send.flags |= kPlaced;
  }
  for (std::size_t at = 0; at < partition.slot.size() && !copies.empty(); ++at)
    if (const auto copy = copies.find(partition.slot[at] & history::kNoValue); copy != copies.end()) copy->second.push_back(at);
  for (const auto& [value, slots] : copies) {
    // Each copy is paired with the first one that the log still has, so a lost copy does not hide two stored ones.
    const auto stored = std::ranges::find_if(slots, [&](std::size_t at) { return (partition.seen[at] & kSlotAudited) != 0; });
    const std::size_t original = stored == slots.end() ? slots.front() : *stored;
    for (const std::size_t at : slots) {
      if (at == original) continue;
      const auto [first, second] = std::minmax({partition.map.offset_at(original), partition.map.offset_at(at)});
      const Allowance* cause = findings.add({&kDuplicate, Symptom::plain, object, first, second, value, value});
      if (cause != nullptr && cause->kind == &kClientResend) partition.resent.emplace(value, first);
    }
  }
}

}  // namespace ordeal::checker
