// What a workload's configuration asks of every client, of members of its group and of its transactional producers. A
// workload changes what it wants otherwise.
#pragma once

#include <string>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/random.h"
#include "workloads/client/client.h"
#include "workloads/config/config.h"

namespace ordeal::workload {

inline std::vector<std::string> topic_names(const LogConfig& config) {
  std::vector<std::string> names;
  for (const TopicSpec& topic : config.topics) names.push_back(topic.name);
  return names;
}

// Where the cluster is, who asks, and for how long; all else is the default of `Settings`.
template <class Settings = client::ClientSettings>
Settings settings_for(const LogConfig& config, const std::string& client_id) {
  Settings settings;
  settings.bootstrap = config.bootstrap;
  settings.client_id = client_id;
  settings.request_timeout_ms = config.request_timeout_ms;
  return settings;
}

inline std::string rack_of(const LogConfig& config, const std::string& client_id) {
  return config.racks.empty() ? "" : config.racks[fnv1a(as_bytes(client_id)) % config.racks.size()];
}

// `Workload` is the configuration of a workload with a group: eos, group, txn.
template <class Workload>
client::GroupSettings member_settings(const LogConfig& config, const Workload& workload, const std::string& name,
                                      std::int32_t poll_max) {
  auto settings = settings_for<client::GroupSettings>(config, name);
  settings.isolation = config.isolation;
  settings.rack = rack_of(config, name);
  settings.poll_interval_ms = config.poll_interval_ms;
  settings.poll_max = static_cast<std::size_t>(poll_max);
  settings.group = workload.group;
  settings.assignor = workload.assignor;
  settings.session_timeout_ms = workload.session_timeout_ms;
  settings.max_poll_interval_ms = workload.session_timeout_ms;
  return settings;
}

// Of one life of a member, by the workload's `protocol`.
inline bool draws_consumer_protocol(const std::string& protocol, Random& random) {
  return protocol == "consumer" || (protocol == "mixed" && random.chance(1, 2));
}

// The transactional id is the client's name: who comes back under it fences who had it.
inline client::TxnSettings transactional_settings(const LogConfig& config, const std::string& name,
                                                  std::int32_t transaction_timeout_ms) {
  auto settings = settings_for<client::TxnSettings>(config, name);
  settings.compression = config.compression;
  settings.linger_ms = config.linger_ms;
  settings.max_in_flight = config.max_in_flight;
  settings.delivery_timeout_ms = config.delivery_timeout_ms;
  settings.transactional_id = name;
  settings.transaction_timeout_ms = transaction_timeout_ms;
  return settings;
}

}  // namespace ordeal::workload
