#include "faults/real/loopback/links.h"

namespace ordeal::nemesis {

bool covers(const std::set<PortCut>& links, const PortCut& direction) {
  return !links.empty() && (links.contains(direction) || links.contains({direction.from, direction.to, 0}));
}

void LinkTable::set_cuts(const std::set<PortCut>& cuts) {
  cuts_ = cuts;
  std::erase_if(withheld_, [&](const auto& entry) { return !cuts.contains(entry.first); });
}

void LinkTable::count_withheld(const PortCut& direction) {
  ++withheld_[cuts_.contains(direction) ? direction : PortCut{direction.from, direction.to, 0}];
}

std::uint64_t LinkTable::remove_delay(const std::string& id) {
  const auto removed = delays_.extract(id);
  return removed ? removed.mapped().segments : 0;
}

Duration LinkTable::delay_next(const PortCut& direction, bool is_counted) {
  Duration total{};
  for (auto& [id, delay] : delays_) {
    if (!covers(delay.links, direction)) continue;
    delay.segments += is_counted ? 1 : 0;
    total += delay.by + Duration(std::uniform_int_distribution<Duration::rep>(0, delay.jitter.count())(random_));
  }
  return total;
}

void Transit::push(Segment segment) {
  size_ += segment.bytes.size();
  segments_.push_back(std::move(segment));
}

std::optional<Transit::Segment> Transit::pop(Instant now) {
  if (next() > now) return std::nullopt;
  Segment first = std::move(segments_.front());
  segments_.pop_front();
  size_ -= first.bytes.size();
  return first;
}

}  // namespace ordeal::nemesis
