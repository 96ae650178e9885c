#include "testbroker/cluster.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <csignal>
#include <limits>
#include <thread>

#include "broker/real/config_file.h"
#include "faults/real/messages/rules.h"
#include "testbroker/node_settings.h"

namespace ordeal::testbroker {
namespace {

constexpr Duration kStartTimeout = 60s;
constexpr Duration kStopTimeout = 60s;
constexpr Duration kPollInterval = 1ms;

}  // namespace

Cluster::Cluster(real::RealEnv& world, const Options& options, const Directory& directory, Settings generated,
                 std::vector<Addresses> addresses, std::optional<nemesis::Companion> proxy)
    : world_(world),
      options_(options),
      directory_(directory),
      generated_(std::move(generated)),
      addresses_(std::move(addresses)),
      security_(world.env, config_),
      admin_(security_.to_brokers(), [this] { return available(); }) {
  if (proxy) proxy_.emplace(world.scheduler, std::move(*proxy), [this] { return admin_.topic_names(); });
}

env::Task<> Cluster::start() {
  if (proxy_ && !options_.certificates.empty()) {
    const json command{{"tls", options_.certificates}};
    co_await proxy_->call(command);
  }
  for (NodeId node = 1; node <= options_.nodes; ++node) co_await launch(node);
  for (NodeId node = 1; node <= options_.nodes; ++node) co_await await_ready(node);
  co_await load_credentials();
  for (NodeId node = 1; node <= options_.nodes; ++node) co_await accept_connections(node, true, true);
  if (!options_.topics.empty() || options_.nodes > 1) co_await admin_.create_topics(options_.topics);
}

env::Task<> Cluster::launch(NodeId node) {
  write_settings(options_, generated_, addresses_, directory_, node);
  std::vector<std::string> command{std::filesystem::read_symlink("/proc/self/exe"), "--config",
                                   directory_.of_node(node, ".properties")};
  if (proxy_) {
    command.push_back("--connect-from=" + source_address(node));
    for (ListenerAddresses& listener : addresses_.at(node - 1).listeners) {
      const json open{
          {"open", listener.own.port}, {"node", std::to_string(node)}, {"control", listener.name == "CONTROLLER"}};
      co_await proxy_->call(open, listener.for_proxy.get());
      listener.for_proxy.close();  // so that connections are refused if the proxy dies
    }
  }
  for (const std::string& setting : overrides_of(options_)) command.push_back("--set=" + setting);
  co_await accept_connections(node, false, true);
  nodes_.emplace_back(node, std::move(command), directory_.of_node(node, ".log")).start();
}

env::Task<> Cluster::await_ready(NodeId node) {
  const Instant deadline = world_.scheduler.now() + kStartTimeout;
  while (!nodes_.at(node - 1).is_ready()) {
    for (Node& other : nodes_) {  // without it, this one may never have a majority
      if (!other.was_killed()) std::ignore = other.is_ready();
    }
    if (world_.scheduler.now() > deadline) {
      throw Failure(Blame::cluster, fmt::format("broker {} was not ready within {} s", node, kStartTimeout / 1s), "",
                    nodes_[node - 1].end_of_log());
    }
    co_await world_.scheduler.sleep_for(kPollInterval);
  }
}

env::Task<> Cluster::load_credentials() {
  Result<BrokerConfig> config = real::read_config_file(directory_.of_node(1, ".properties"), overrides_of(options_));
  if (!config) throw usage(config.error().text);
  config_ = std::move(*config);
  std::erase_if(config_.listeners, [this](const auto& one) { return one.name != config_.inter_broker_listener; });
  const Status loaded = co_await security_.load();
  if (!loaded) throw usage(loaded.error().text);
}

env::Task<> Cluster::accept_connections(NodeId node, bool of_clients, bool on) {
  if (!proxy_) co_return;
  for (const ListenerAddresses& listener : addresses_.at(node - 1).listeners) {
    const json command{{"listen", listener.own.port}, {"on", on}};
    if (of_clients || listener.name != "CLIENT") co_await proxy_->call(command);
  }
}

void Cluster::stop() {
  if (!directory_.is_temporary()) {  // temporary data needs no clean shutdown
    for (const Node& node : nodes_) {
      node.signal(SIGTERM);
      node.signal(SIGCONT);
    }
    const Instant deadline = world_.scheduler.now() + kStopTimeout;  // acknowledged writes are already on disk
    while (!std::ranges::all_of(nodes_, &Node::has_exited) && world_.scheduler.now() < deadline)
      std::this_thread::sleep_for(kPollInterval);
  }
  for (const Node& node : nodes_) node.signal(SIGKILL);
  for (Node& node : nodes_) node.kill();
}

std::optional<Failure> Cluster::watch() {
  const bool has_survivor = !std::ranges::all_of(nodes_, &Node::has_exited);
  std::optional<Failure> failure;
  for (Node& node : nodes_) {
    for (const std::string& warning : node.new_warnings(world_.scheduler.now())) warn(warning);
    if (node.was_killed() || !node.has_exited()) continue;
    if (!has_survivor || !node.was_ended_from_outside()) {
      failure = node.exit_failure();
    } else if (reported_exits_.insert(node.pid()).second) {
      warn(node.exit_failure().message + "; the other nodes keep running");
    }
  }
  return failure;
}

json Cluster::description() const {
  json facts{{"data", directory_.path()}, {"pids", json::array()}, {"metrics", json::array()}};
  std::vector<std::string> servers;
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    facts["pids"].push_back(nodes_[i].pid());
    servers.push_back(address_text(addresses_[i].advertised));
    if (const std::optional<Endpoint>& metrics = addresses_[i].metrics)
      facts["metrics"].push_back(
          fmt::format("http://{}/metrics", address_text({reachable(metrics->host), metrics->port})));
  }
  facts["bootstrap"] = fmt::to_string(fmt::join(servers, ","));
  return facts;
}

NodeId Cluster::checked(std::int64_t node) const {
  if (node < 1 || node > std::ssize(nodes_)) {
    throw usage(fmt::format("there is no node {}; nodes are numbered from 1 to {}", node, nodes_.size()),
                "leader() returns a node");
  }
  return static_cast<NodeId>(node);
}

env::Task<NodeId> Cluster::add_node() {
  const auto node = static_cast<NodeId>(nodes_.size() + 1);
  if (node > kNodesMax) throw usage(fmt::format("a test broker has at most {} nodes", kNodesMax));
  if (!directory_.is_temporary())
    throw usage("a node cannot be added with --data, because the next start would take it for a voter");
  if (!options_.more_listeners.empty()) throw usage("a node cannot be added to a broker with several listeners");
  if (std::ssize(addresses_) < node) addresses_.push_back(std::move(Addresses::reserve(options_, node, node)[0]));
  co_await launch(node);
  co_await accept_connections(node, true, true);
  co_await await_recovery();
  co_return node;
}

env::Task<> Cluster::kill(NodeId node) {
  nodes_.at(node - 1).kill();
  co_await accept_connections(node, true, false);
}

env::Task<> Cluster::revive(NodeId node) {
  if (!nodes_.at(node - 1).was_killed()) co_return;
  nodes_[node - 1].start();
  co_await accept_connections(node, true, true);
  co_await await_recovery();
}

env::Task<> Cluster::resume(NodeId node) {
  nodes_.at(node - 1).signal(SIGCONT);
  co_await await_recovery();
}

env::Task<> Cluster::isolate(NodeId node) {
  Proxy& links = proxy();
  if (nodes_.size() == 1 || !isolated_.insert(node).second)
    throw usage(fmt::format("node {} has no link to another node", node),
                "isolate each node once, in a cluster of several");
  const std::string name = std::to_string(node);
  std::vector<nemesis::MessageRule> rules;
  for (NodeId peer = 1; peer <= kNodesMax; ++peer) {
    if (peer == node) continue;
    for (const bool reply : {false, true}) {
      rules.push_back({.reply = reply, .from = name, .to = std::to_string(peer)});
      rules.push_back({.reply = reply, .from = std::to_string(peer), .to = name});
    }
  }
  for (nemesis::MessageRule& rule : rules) {
    rule.id = name;
    rule.action = plan::MessageAction::drop;
    rule.count = std::numeric_limits<std::uint64_t>::max();
    const json command{{"arm", nemesis::to_json(rule)}};
    co_await links.call(command);
  }
}

env::Task<> Cluster::reconnect(NodeId node) {
  const json command{{"disarm", std::to_string(node)}};
  co_await proxy().call(command);
  isolated_.erase(node);
  co_await await_recovery();
}

Proxy& Cluster::proxy() {
  if (!proxy_) {
    throw usage("this fault needs the message proxy (proxy=True), which cannot use certificates of your own",
                "see docs/guides/test-faults.md");
  }
  return *proxy_;
}

// No node can recover without a majority of the voters.
env::Task<> Cluster::await_recovery() {
  const std::map<NodeId, Endpoint> nodes = available();
  const NodeId voters = voters_of(options_);
  if (2 * std::ranges::count_if(nodes, [&](const auto& entry) { return entry.first <= voters; }) <= voters) co_return;
  for (const auto& [node, at] : nodes) co_await await_ready(node);
  co_await admin_.await_in_sync();
}

std::map<NodeId, Endpoint> Cluster::available() const {
  std::map<NodeId, Endpoint> nodes;
  for (NodeId node = 1; node <= std::ssize(nodes_); ++node) {
    if (nodes_[node - 1].is_running() && !isolated_.contains(node))
      nodes.emplace(node, addresses_[node - 1].replication().own);
  }
  return nodes;
}

}  // namespace ordeal::testbroker
