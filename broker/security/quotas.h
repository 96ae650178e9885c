// Byte-rate quotas by user and client id (KIP-13, KIP-55).
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>

#include "broker/base/types.h"

namespace ordeal::security {

inline constexpr std::string_view kProducerByteRate = "producer_byte_rate";
inline constexpr std::string_view kConsumerByteRate = "consumer_byte_rate";

// Each part is empty if the entity lacks it, kDefaultEntity, or the result of named_entity().
struct QuotaEntity {
  std::string user;
  std::string client_id;
  auto operator<=>(const QuotaEntity&) const = default;
};
inline constexpr std::string_view kDefaultEntity = "*";
inline std::string named_entity(std::string_view name) { return "=" + std::string(name); }

using Quotas = std::map<QuotaEntity, std::map<std::string, double, std::less<>>>;

struct Quota {
  std::string_view key;
  QuotaEntity shared_by;  // all requests that map to the same entity are counted together
  double bytes_per_second = 0;
};
// Returns the most specific quota that applies. `key` must outlive the result. `former_user` is another spelling of the
// user, or empty.
std::optional<Quota> find_quota(const Quotas& quotas, std::string_view key, std::string_view user,
                                std::string_view client_id, std::string_view former_user = "");

// A token bucket per quota. An idle client may use `window` times its rate at once, as with Kafka's sampled rates.
class Throttles {
 public:
  explicit Throttles(Duration window) : window_(window) {}
  // Records the bytes, and returns how long the client must pause to be within its quota again.
  Duration charge(const Quota& quota, std::size_t bytes, Instant now);
  [[nodiscard]] double burst_bytes(const Quota& quota) const;
  [[nodiscard]] std::size_t size() const { return buckets_.size(); }

 private:
  Duration window_;
  // The time at which the recorded bytes are paid for. A changed rate starts a new bucket.
  std::map<std::tuple<std::string_view, QuotaEntity, double>, Instant> buckets_;
  std::size_t prune_at_ = 64;
};

}  // namespace ordeal::security
