// Limits the replication rate by charging time for bytes.
#include "broker/replica/throttle.h"

#include <fmt/format.h>

#include <algorithm>

namespace ordeal::replica {
namespace {

constexpr std::int64_t kPortionsASecond = 10;
constexpr Duration kSavedAtMost = Duration(1s) / kPortionsASecond;
constexpr std::chrono::duration<double> kOwedAtMost = 24h;

}  // namespace

void Throttle::set_rate(std::optional<std::int64_t> bytes_per_second) {
  if (bytes_per_second == rate_) return;
  rate_ = bytes_per_second;
  open_at_ = {};
}

std::int64_t Throttle::portion() const { return std::max<std::int64_t>(rate_.value_or(0) / kPortionsASecond, 1); }

void Throttle::spend(std::int64_t bytes, Instant now) {
  if (!rate_ || bytes == 0) return;
  const auto rate = static_cast<double>(std::max<std::int64_t>(*rate_, 1));
  const std::chrono::duration<double> owed(static_cast<double>(bytes) / rate);
  open_at_ = std::max(open_at_, now - kSavedAtMost) + std::chrono::duration_cast<Duration>(std::min(owed, kOwedAtMost));
}

bool names_replica(std::string_view list, PartitionId partition, NodeId broker) {
  return list == "*" || fmt::format(",{},", list).contains(fmt::format(",{}:{},", partition, broker));
}

}  // namespace ordeal::replica
