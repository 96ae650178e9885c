#include "broker/server/connection_quotas.h"

#include <fmt/format.h>

#include "broker/base/config_keys.h"
#include "broker/base/config_listeners.h"
#include "broker/base/config_text.h"
#include "broker/env/crypto.h"
#include "broker/env/sync.h"
#include "broker/security/acls.h"

namespace ordeal::server {
namespace {

constexpr std::string_view kHostOverrides = "max.connections.per.ip.overrides";

struct HostLimits {
  std::map<std::string, std::int64_t> by_address;
  Status resolved;
};

std::string host_overrides(const BrokerConfig& config) {
  return config_keys::synonyms_of(config, {kHostOverrides}).front().value;
}

HostLimits resolve_overrides(env::Env& env, const std::string& overrides) {
  HostLimits limits;
  for (const std::string& entry : config_text::split(overrides, ',')) {
    const std::size_t colon = entry.rfind(':');
    std::string host = entry.substr(0, colon);
    std::erase_if(host, [](char c) { return c == '[' || c == ']' || c == ' '; });
    const auto addresses = env.crypto->addresses_of(host);
    if (!addresses) limits.resolved = fail(addresses.error().at(kHostOverrides));
    for (const std::string& address : addresses.value_or(std::vector<std::string>{}))
      limits.by_address[security::java_address(address)] = config_text::to_integer(entry.substr(colon + 1)).value_or(0);
  }
  return limits;
}

}  // namespace

Status ConnectionQuotas::check(env::Env& env, const BrokerConfig& config) {
  return resolve_overrides(env, host_overrides(config)).resolved;
}

env::Task<bool> ConnectionQuotas::admits(std::string host) {
  if (host.empty()) co_return true;
  if (const std::string wanted = host_overrides(*config_); wanted != overrides_) {
    auto work = [&] { return resolve_overrides(*env_, wanted); };
    HostLimits limits = co_await env::blocking(env_->scheduler, work);
    if (!limits.resolved) env_->trace.warn("connection.limit_unresolved", {{"error", limits.resolved.error().text}});
    by_override_ = std::move(limits.by_address);
    overrides_ = wanted;
  }
  const std::int64_t allowed =
      by_override_.contains(host) ? by_override_.at(host) : limit("", "max.connections.per.ip");
  co_return (of_host_.contains(host) ? of_host_.at(host) : 0) < allowed;
}

std::int64_t ConnectionQuotas::limit(const std::string& listener, std::string_view key) const {
  const std::string name = listener.empty()
                               ? std::string(key)
                               : fmt::format("{}{}.{}", kListenerPrefix, config_text::lower_case(listener), key);
  const std::vector<ConfigSynonym> values = config_keys::synonyms_of(*config_, {name});
  return config_text::to_integer(values.empty() ? "" : values.front().value)
      .value_or(std::numeric_limits<std::int32_t>::max());
}

Instant ConnectionQuotas::next_by_rate(const std::string& listener) const {
  const std::int64_t rate = std::max<std::int64_t>(limit(listener, "max.connection.creation.rate"), 1);
  const auto recent = opened_.find(listener);
  return recent == opened_.end() || std::ssize(recent->second) < rate ? Instant{} : *(recent->second.end() - rate) + 1s;
}

Instant ConnectionQuotas::next_opening(const std::string& listener, const std::string& host) const {
  if ((of_listener_.contains(listener) ? of_listener_.at(listener) : 0) >= limit(listener, "max.connections"))
    return kForever;
  return std::max(next_by_rate(listener), host.empty() ? Instant{} : next_by_rate(""));
}

void ConnectionQuotas::count_for_rate(const std::string& listener) {
  std::deque<Instant>& times = opened_[listener];
  times.push_back(env_->scheduler.now());
  while (times.front() + 1s < times.back()) times.pop_front();
}

void ConnectionQuotas::on_open(const std::string& listener, const std::string& host) {
  ++of_host_[host];
  ++of_listener_[listener];
  count_for_rate(listener);
  if (!host.empty()) count_for_rate("");
}

void ConnectionQuotas::on_close(const std::string& listener, const std::string& host) {
  if (--of_host_.at(host) == 0) of_host_.erase(host);
  --of_listener_.at(listener);
}

}  // namespace ordeal::server
