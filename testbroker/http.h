// Serves JSON over HTTP/1.1, with one request per connection.
#pragma once

#include <functional>

#include "broker/env/env.h"
#include "testbroker/options.h"

namespace ordeal::testbroker {

struct HttpService {
  std::string secret;  // if it is not empty, every path must begin with it
  std::string routes;  // a hint for a request that is not a POST
  std::function<env::Task<json>(std::string path, json arguments)> respond;  // may throw a Failure
};

// Runs for as long as the process does.
env::Task<> serve_http(env::Scheduler* scheduler, std::unique_ptr<env::Listener> listener, HttpService service);

}  // namespace ordeal::testbroker
