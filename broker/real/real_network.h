// TCP through Asio. A host is an IPv4 address, an IPv6 address or a name.
#pragma once

#include "broker/env/network.h"
#include "broker/real/real_scheduler.h"

namespace ordeal::real {

class RealNetwork final : public env::Network {
 public:
  explicit RealNetwork(RealScheduler& scheduler) : scheduler_(scheduler) {}
  Result<std::unique_ptr<env::Listener>> listen(Endpoint at) override;
  env::Task<Result<std::unique_ptr<env::Stream>>> connect(Endpoint to, Instant deadline) override;
  // Connections to numeric addresses come from this one, so that a proxy can distinguish nodes on one host.
  void connect_from(std::string address) { source_ = std::move(address); }

 private:
  RealScheduler& scheduler_;
  std::string source_;
};

}  // namespace ordeal::real
