// The rights that each API requires. The dispatcher applies them before and after the handler.
//
// Every API in api_list.h must define authorize(), or the broker does not link.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "broker/server/call.h"
#include "broker/server/services.h"
#include "broker/wire/messages/all.h"

namespace ordeal::server {

template <class Response>
struct Authorization {
  std::optional<Response> rejection;        // replaces the handler's response; the handler does not run
  std::function<void(Response&)> complete;  // removes what the principal may not see, and adds the denied entries
};

// The ACL checks of one request. It outlives the Authorization.
class Rights {
 public:
  Rights(Services& services, const Call& call) : services_(&services), call_(&call) {}

  // These return the error of a denied operation, which they also log, or ErrorCode::none.
  [[nodiscard]] wire::ErrorCode cluster(security::Operation operation) const;
  [[nodiscard]] wire::ErrorCode group(security::Operation operation, std::string_view id) const;
  [[nodiscard]] wire::ErrorCode transaction(security::Operation operation, std::string_view id) const;
  // The id counts if there is no name. An id that the image lacks is denied, because no ACL can be checked for it.
  [[nodiscard]] wire::ErrorCode topic(security::Operation operation, std::string_view name, const Uuid& id = {}) const;

  // These are for filtering and for alternatives, and log nothing.
  [[nodiscard]] const security::Access& access() const { return call_->access; }
  [[nodiscard]] bool on_cluster(security::Operation operation) const;
  [[nodiscard]] bool sees_topic(std::string_view name, const Uuid& id = {}) const;

  [[nodiscard]] std::int16_t version() const { return call_->version; }
  [[nodiscard]] const Services& services() const { return *services_; }

 private:
  [[nodiscard]] wire::ErrorCode check(security::Operation operation, security::Resource type, std::string_view name,
                                      wire::ErrorCode denial) const;
  [[nodiscard]] std::optional<std::string> name_of(std::string_view name, const Uuid& id) const;

  Services* services_;
  const Call* call_;
};

// Each removes the denied entries from the request.
#define ORDEAL_AUTHORIZE(Name, ...) \
  Authorization<wire::Name##Response> authorize(const Rights& rights, wire::Name##Request& request);
ORDEAL_APIS(ORDEAL_AUTHORIZE)
#undef ORDEAL_AUTHORIZE

}  // namespace ordeal::server
