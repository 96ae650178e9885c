#include "checker/allowances/causes.h"

#include <charconv>

#include <fmt/format.h>

#include "checker/properties/checks/checks.h"

namespace ordeal::checker {

Allowance* Causes::stored(Allowance allowance) {
  std::string key = fmt::format("{} {} {} {} {}", allowance.kind->name, allowance.cause, allowance.where.to_string(),
                                allowance.producer, allowance.to_ns);
  return &allowances_.try_emplace(std::move(key), std::move(allowance)).first->second;
}

std::uint64_t Causes::last_written_ns(const Send& send) {
  if (acknowledged_.empty()) {
    for (const Send& one : index.sends)
      if (one.state == Sent::ok) acknowledged_[{one.process, one.object}].push_back(&one);
    for (auto& [key, sends] : acknowledged_) std::ranges::sort(sends, {}, &Send::end_ns);
  }
  const std::vector<const Send*>& sends = acknowledged_[{send.process, send.object}];
  const auto later = std::ranges::lower_bound(sends, send.invoke_ns, {}, &Send::end_ns);
  return later == sends.begin() ? send.invoke_ns : (*std::prev(later))->invoke_ns;
}

const std::vector<DeposedLeader>& Causes::deposed_leaders(const TopicPartition& partition) {
  const auto [known, fresh] = deposed_.try_emplace(partition);
  if (fresh) known->second = evidence.deposed_leaders(partition);
  return known->second;
}

bool has_lost_copy(const Index& index, const Finding& duplicate) {
  const Partition& partition = index.partitions[duplicate.object];
  return std::ranges::any_of(std::array{duplicate.offset, duplicate.other_offset}, [&](std::int64_t offset) {
    return offset >= 0 && (partition.seen[partition.map.find(offset)] & kSlotAudited) == 0 &&
           !may_be_deleted(partition, duplicate.value, offset);
  });
}

std::int64_t number_after(std::string_view label, std::string_view evidence, std::int64_t otherwise) {
  std::int64_t number = otherwise;
  if (const std::size_t at = evidence.find(label); at != std::string_view::npos)
    std::from_chars(evidence.data() + at + label.size(), evidence.data() + evidence.size(), number);
  return std::max<std::int64_t>(number, 0);
}

}  // namespace ordeal::checker
