// Follows the transactions of one pass of compaction.
#include "broker/log/txn_filter.h"

#include <algorithm>
#include <utility>

#include "broker/log/producer_state.h"

namespace ordeal::log {

TxnFilter::TxnFilter(std::vector<AbortedTxn> aborted) : pending_(std::move(aborted)) {
  std::ranges::sort(pending_, std::greater<>(), &AbortedTxn::first);
}

void TxnFilter::begin_up_to(Offset offset) {
  while (!pending_.empty() && pending_.back().first <= offset) {
    aborted_[pending_.back().producer] = {pending_.back(), false};
    pending_.pop_back();
  }
}

bool TxnFilter::discardable(const wire::BatchView& batch) {
  begin_up_to(batch.last_offset());
  const ProducerId producer = batch.producer_id();
  if (!batch.is_control()) {
    if (!batch.is_transactional()) return false;
    const auto found = aborted_.find(producer);
    if (found == aborted_.end()) {
      committed_.insert(producer);
      return false;
    }
    found->second.met = true;
    return true;
  }
  if (batch.record_count() == 0) return true;  // its record went in an earlier pass
  const auto marker = marker_of(batch);
  if (!marker) return false;
  if (marker->type == static_cast<std::int16_t>(wire::ControlType::commit)) return committed_.erase(producer) == 0;
  if (marker->type != static_cast<std::int16_t>(wire::ControlType::abort)) return false;
  const auto ended = aborted_.extract(producer);
  if (ended.empty() || !ended.mapped().met) return true;
  rows_.push_back(ended.mapped().txn);
  return false;
}

std::vector<AbortedTxn> TxnFilter::take_rows() { return std::exchange(rows_, {}); }

}  // namespace ordeal::log
