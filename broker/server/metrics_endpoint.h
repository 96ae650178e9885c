// Serves GET /metrics and GET /health over HTTP, with one request per connection.
#pragma once

#include <functional>
#include <list>
#include <memory>
#include <string>

#include "broker/env/sync.h"
#include "broker/server/metrics.h"
#include "broker/server/server.h"

namespace ordeal::server {

class MetricsEndpoint {
 public:
  // The broker is healthy while `serving` holds, it is not fenced, and it knows a controller.
  MetricsEndpoint(Services& services, const Server& server, std::function<bool()> serving);
  Status listen(const Endpoint& at);
  env::Task<> close();

 private:
  using Streams = std::list<std::unique_ptr<env::Stream>>;
  env::Task<> accept_loop();
  env::Task<> serve(Streams::iterator stream);
  env::Task<Status> respond(env::Stream* stream);
  env::Task<std::vector<ConsumerLag>> consumer_lags();
  [[nodiscard]] std::string why_unhealthy() const;

  Services* services_;
  const Server* server_;
  std::function<bool()> serving_;
  std::unique_ptr<env::Listener> listener_;
  Streams streams_;
  env::Gate gate_;
};

}  // namespace ordeal::server
