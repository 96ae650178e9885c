// Charges produced and fetched bytes to their quotas (KIP-219). A response reports the throttle time and is sent at
// once, and the connection starts no further request until that time has passed.
#pragma once

#include <algorithm>
#include <optional>
#include <type_traits>

#include "broker/server/call.h"
#include "broker/server/metrics.h"
#include "broker/server/services.h"
#include "broker/wire/messages/fetch.h"
#include "broker/wire/messages/produce.h"
#include "broker/wire/messages/share_records.h"

namespace ordeal::server {

class Throttling {
 public:
  Throttling(Services& services, const Call& call, Instant& muted_until)
      : services_(&services), call_(&call), muted_until_(&muted_until) {}

  // A write is charged before it is handled, so that pipelined writes are held back too.
  template <class Request>
  void on_request(Request& request, std::size_t bytes) {
    if constexpr (std::is_same_v<Request, wire::ProduceRequest>) {
      quota_ = services_->policy.quota_of(*call_, security::kProducerByteRate);
      charge(bytes);
    } else if constexpr (kReads<typename Request::Response>) {
      if constexpr (requires { request.replica(); }) {
        if (call_->from_broker && request.replica().replica_id >= 0) return;
      }
      quota_ = services_->policy.quota_of(*call_, security::kConsumerByteRate);
      if (quota_)
        request.max_bytes = static_cast<std::int32_t>(
            std::min<double>(request.max_bytes, services_->policy.throttles().burst_bytes(*quota_)));
    }
  }

  template <class Response>
  void on_response(Response& response) {
    if (!quota_) return;
    if constexpr (kReads<Response>) {
      std::size_t bytes = 0;
      for (const auto& topic : response.responses)
        for (const auto& partition : topic.partitions)
          bytes += std::optional<Slice>(partition.records).value_or(Slice()).size();
      charge(bytes);
    }
    if constexpr (requires { response.throttle_time_ms; })
      response.throttle_time_ms =
          static_cast<std::int32_t>(std::chrono::ceil<std::chrono::milliseconds>(pause_).count());
  }

 private:
  template <class Response>
  static constexpr bool kReads =
      std::is_same_v<Response, wire::FetchResponse> || std::is_same_v<Response, wire::ShareFetchResponse>;

  void charge(std::size_t bytes) {
    if (!quota_) return;
    const Instant now = services_->env.scheduler.now();
    pause_ = services_->policy.throttles().charge(*quota_, bytes, now);
    *muted_until_ = std::max(*muted_until_, now + pause_);
    if (services_->metrics != nullptr) services_->metrics->count_throttle(pause_);
  }

  Services* services_;
  const Call* call_;
  Instant* muted_until_;
  std::optional<security::Quota> quota_;
  Duration pause_{};
};

}  // namespace ordeal::server
