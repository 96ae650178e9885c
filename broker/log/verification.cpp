// Guards of transactional appends; verification.h has the rules.
#include "broker/log/verification.h"

#include <algorithm>

namespace ordeal::log {

VerificationGuard Verifications::begin(ProducerId producer, ProducerEpoch epoch, std::int32_t first_sequence,
                                       bool epoch_bump, WallMs now) {
  Entry& entry = open_[producer];
  if (entry.id == 0 || epoch > entry.epoch) entry = {++given_, epoch, wire::kNoSequence, now};
  if (epoch < entry.epoch) return {++given_};  // a number that no entry has: it never holds
  entry.last_asked = now;
  const std::int32_t begins = epoch_bump ? 0 : first_sequence;
  if (begins >= 0) {
    entry.lowest_sequence = entry.lowest_sequence < 0 ? begins : std::min(entry.lowest_sequence, begins);
  }
  return {entry.id};
}

bool Verifications::holds(ProducerId producer, ProducerEpoch epoch, VerificationGuard guard) const {
  const auto found = open_.find(producer);
  return found != open_.end() && found->second.id == guard.id && found->second.epoch == epoch;
}

std::int32_t Verifications::lowest_sequence(ProducerId producer, ProducerEpoch epoch) const {
  const auto found = open_.find(producer);
  return found == open_.end() || found->second.epoch != epoch ? wire::kNoSequence : found->second.lowest_sequence;
}

void Verifications::end_before(ProducerId producer, ProducerEpoch epoch) {
  if (const auto found = open_.find(producer); found != open_.end() && found->second.epoch < epoch) open_.erase(found);
}

void Verifications::expire(WallMs now, std::int64_t idle_ms) {
  std::erase_if(open_, [&](const auto& item) { return now - item.second.last_asked >= idle_ms; });
}

}  // namespace ordeal::log
