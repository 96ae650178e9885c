// What became of each audited record of a transaction: the first commit or abort marker of its producer behind it says
// so, as it does to every reader. Nothing else is asked, no client and no coordinator.
#include <algorithm>
#include <unordered_map>

#include "checker/evidence/journal.h"

namespace ordeal::checker {

using history::AuditBatch;
using history::ControlType;

const AuditBatch* batch_at(const Partition& partition, std::int64_t offset) {
  const auto after = std::ranges::upper_bound(partition.batches, offset, {}, &AuditBatch::base_offset);
  if (after == partition.batches.begin()) return nullptr;
  const AuditBatch& batch = *std::prev(after);
  return offset <= batch.last_offset ? &batch : nullptr;
}

const AuditBatch* marker_behind(const Partition& partition, ProducerId producer, std::int64_t offset) {
  auto at = std::ranges::upper_bound(partition.batches, offset, {}, &AuditBatch::base_offset);
  for (; at != partition.batches.end(); ++at)
    if (at->producer_id == producer && (at->control == ControlType::abort || at->control == ControlType::commit))
      return &*at;
  return nullptr;
}

std::vector<Fate> fates_of(const Partition& partition) {
  std::vector<Fate> fates;
  if (std::ranges::none_of(partition.batches, is_transactional)) return fates;
  fates.assign(partition.slot.size(), Fate::plain);
  std::unordered_map<ProducerId, Fate> ends;  // from the last batch backwards: how the producer's next marker ends it
  for (auto batch = partition.batches.rbegin(); batch != partition.batches.rend(); ++batch) {
    if (batch->control == ControlType::commit) ends[batch->producer_id] = Fate::committed;
    if (batch->control == ControlType::abort) ends[batch->producer_id] = Fate::aborted;
    if (!is_transactional(*batch)) continue;
    const auto end = ends.find(batch->producer_id);
    const Fate fate = end == ends.end() ? Fate::open : end->second;
    for (std::size_t at = partition.map.lower_bound(batch->base_offset);
         at < fates.size() && partition.map.offset_at(at) <= batch->last_offset; ++at)
      fates[at] = fate;
  }
  return fates;
}

}  // namespace ordeal::checker
