// Limits the connections per host, per listener and per second. The limits may change at run time.
#pragma once

#include <deque>
#include <map>
#include <string>

#include "broker/base/config.h"
#include "broker/env/env.h"

namespace ordeal::server {

class ConnectionQuotas {
 public:
  // `config` must outlive this object.
  ConnectionQuotas(env::Env& env, const BrokerConfig& config) : env_(&env), config_(&config) {}

  // Fails if a host in max.connections.per.ip.overrides cannot be resolved. May block.
  static Status check(env::Env& env, const BrokerConfig& config);

  // In these, an empty host stands for the brokers, to which only the limits of their listener apply.
  env::Task<bool> admits(std::string host);
  // Returns the earliest time for another connection, or kForever until one closes.
  [[nodiscard]] Instant next_opening(const std::string& listener, const std::string& host) const;
  void on_open(const std::string& listener, const std::string& host);
  void on_close(const std::string& listener, const std::string& host);

 private:
  [[nodiscard]] std::int64_t limit(const std::string& listener, std::string_view key) const;
  [[nodiscard]] Instant next_by_rate(const std::string& listener) const;
  void count_for_rate(const std::string& listener);

  env::Env* env_;
  const BrokerConfig* config_;
  std::string overrides_;                            // the setting that `by_override_` comes from
  std::map<std::string, std::int64_t> by_override_;  // limits by address
  std::map<std::string, std::int64_t> of_host_;
  std::map<std::string, std::int64_t> of_listener_;
  std::map<std::string, std::deque<Instant>> opened_;  // in the last second; an empty name stands for the broker
};

}  // namespace ordeal::server
