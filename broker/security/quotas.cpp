#include "broker/security/quotas.h"

#include <algorithm>
#include <array>

#include "broker/base/check.h"

namespace ordeal::security {

std::optional<Quota> find_quota(const Quotas& quotas, std::string_view key, std::string_view user,
                                std::string_view client_id, std::string_view former_user) {
  if (quotas.empty()) return std::nullopt;
  const QuotaEntity own{named_entity(user), named_entity(client_id)};
  const std::string former = named_entity(former_user.empty() ? user : former_user);
  for (const std::string& user_part : {own.user, former, std::string(kDefaultEntity), std::string()}) {
    for (const std::string& client_part : {own.client_id, std::string(kDefaultEntity), std::string()}) {
      const auto entity = quotas.find({user_part, client_part});
      if (entity == quotas.end()) continue;
      const auto rate = entity->second.find(key);
      if (rate == entity->second.end()) continue;
      return Quota{key, {user_part.empty() ? "" : own.user, client_part.empty() ? "" : own.client_id}, rate->second};
    }
  }
  return std::nullopt;
}

Duration Throttles::charge(const Quota& quota, std::size_t bytes, Instant now) {
  constexpr double kSecondsMax = 24 * 3600;
  ORDEAL_CHECK(quota.bytes_per_second > 0);
  const Instant full = now - window_;
  if (buckets_.size() >= prune_at_) {
    std::erase_if(buckets_, [&](const auto& bucket) { return bucket.second <= full; });
    prune_at_ = 2 * std::max<std::size_t>(buckets_.size(), 32);
  }
  Instant& paid = buckets_.try_emplace({quota.key, quota.shared_by, quota.bytes_per_second}, full).first->second;
  const std::chrono::duration<double> cost(std::min(static_cast<double>(bytes) / quota.bytes_per_second, kSecondsMax));
  paid = std::min<Instant>(std::max(paid, full) + std::chrono::duration_cast<Duration>(cost), now + 24h);
  return std::max<Duration>(paid - now, Duration::zero());
}

double Throttles::burst_bytes(const Quota& quota) const {
  return quota.bytes_per_second * std::chrono::duration<double>(window_).count();
}

}  // namespace ordeal::security
