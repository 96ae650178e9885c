#include "testbroker/node_settings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <limits>

namespace ordeal::testbroker {
namespace {

bool is_secret(const std::string& key) {
  return key.contains("password") || key.contains("jaas") || key.contains("secret") || key.contains("keystore.key");
}

std::string escaped(const std::string& value) {
  std::string text;
  for (const char letter : value) {
    if (letter == '\\' || letter == '\n' || letter == '\r') text += '\\';
    text += letter == '\n' ? 'n' : letter == '\r' ? 'r' : letter;
  }
  return text;
}

// docs/guides/test-broker.md gives the reason for each.
Settings defaults_for_tests(const Options& options) {
  Settings settings{{"cluster.id", kClusterId},
                    {"default.replication.factor", std::to_string(std::min(3, options.nodes))},
                    {"min.insync.replicas", std::to_string(std::min(2, options.nodes))},
                    {"offsets.topic.num.partitions", std::to_string(options.nodes)},
                    {"transaction.state.log.num.partitions", std::to_string(options.nodes)},
                    {"group.initial.rebalance.delay.ms", "0"},
                    {"group.min.session.timeout.ms", "100"},
                    {"group.streams.initial.rebalance.delay.ms", "0"},
                    {"controlled.shutdown.enable", "false"}};
  if (options.data.empty())
    settings["log.flush.interval.messages"] = std::to_string(std::numeric_limits<std::int64_t>::max());
  return settings;
}

Settings of_addresses(const Options& options, const std::vector<Addresses>& all, NodeId node) {
  const Addresses& own = all.at(node - 1);
  std::vector<std::string> voters;
  for (NodeId voter = 1; voter <= voters_of(options); ++voter)
    voters.push_back(fmt::format("{}@{}", voter, address_text(all.at(voter - 1).controller().outer)));
  std::vector<std::string> listeners;
  std::vector<std::string> advertised{"CLIENT://" + address_text(own.advertised)};
  for (const ListenerAddresses& listener : own.listeners) {
    listeners.push_back(listener.name + "://" + address_text(listener.own));
    if (options.uses_proxy && &listener != &own.client())
      advertised.push_back(listener.name + "://" + address_text(listener.outer));
  }
  for (const ListenerAddress& listener : options.more_listeners)
    listeners.push_back(listener.name + "://" + address_text(listener.endpoint));
  if (!options.more_advertised.empty()) advertised.push_back(options.more_advertised);
  Settings settings{{"node.id", std::to_string(node)},
                    {"controller.quorum.voters", fmt::to_string(fmt::join(voters, ","))},
                    {"listeners", fmt::to_string(fmt::join(listeners, ","))},
                    {"advertised.listeners", fmt::to_string(fmt::join(advertised, ","))}};
  if (own.metrics) settings["ordeal.metrics.listener"] = address_text(*own.metrics);
  return settings;
}

}  // namespace

NodeId voters_of(const Options& options) { return std::min(options.nodes, static_cast<NodeId>(kVotersMax)); }

void write_settings(const Options& options, const Settings& generated, const std::vector<Addresses>& addresses,
                    const Directory& directory, NodeId node) {
  Settings settings = of_addresses(options, addresses, node);
  settings["log.dirs"] = directory.of_node(node, "");
  for (const auto& [key, value] : options.settings) {
    if (is_secret(key)) settings.emplace(key, value);
  }
  settings.insert(generated.begin(), generated.end());
  settings.merge(defaults_for_tests(options));
  std::string text;
  for (const auto& [key, value] : settings) text += fmt::format("{}={}\n", key, escaped(value));
  const std::string path = directory.of_node(node, ".properties");
  const nemesis::Fd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  if (!file || ::write(file.get(), text.data(), text.size()) != std::ssize(text))
    throw Failure(Blame::cluster, nemesis::fail_errno("writing " + path).error().text);
}

std::vector<std::string> overrides_of(const Options& options) {
  std::vector<std::string> overrides;
  for (const auto& [key, value] : options.settings) {
    if (!is_secret(key)) overrides.push_back(fmt::format("{}={}", key, value));
  }
  return overrides;
}

}  // namespace ordeal::testbroker
