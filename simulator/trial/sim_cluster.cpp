#include "simulator/trial/sim_cluster.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/base/check.h"
#include "broker/kv/rocks_store.h"
#include "simulator/trial/acl_probe.h"
#include "workloads/program/modest.h"

namespace ordeal::sim {

std::string node_host(NodeId node) { return fmt::format("10.77.0.{}", 10 + node); }
std::string client_host(int client) { return fmt::format("10.77.0.{}", 100 + client); }

std::string voters_setting(int voters) {
  std::string setting;
  for (NodeId id = 1; id <= voters; ++id)
    setting += fmt::format("{}{}@{}:{}", id == 1 ? "" : ",", id, node_host(id), kControllerPort);
  return setting;
}

// Timeouts as the product's, but a lag limit and checkpoints short enough to matter within a minute, and segments
// small enough to roll.
Result<BrokerConfig> cluster_config(NodeId node, int nodes, const ConfigMap& set) {
  const std::string host = node_host(node);
  ConfigMap config{{"node.id", std::to_string(node)},
          {"cluster.id", "ordeal-sim"},
          {"broker.rack", fmt::format("r{}", node)},
          {"listeners", fmt::format("CLIENT://{}:{},REPLICATION://{}:{},CONTROLLER://{}:{}", host, kClientPort, host,
                                    kReplicationPort, host, kControllerPort)},
          {"controller.quorum.voters", voters_setting(std::min(nodes, static_cast<int>(kVotersMax)))},
          {"log.dirs", SimCluster::kLogDir}};
  config.merge(workload::modest_brokers(nodes));
  for (const auto& [key, value] : set) config[key] = value;
  if (AclProbe::wanted(config)) AclProbe::configure(host, config);
  return make_broker_config(std::move(config));
}

// What a simulated node runs: one broker, started at once.
class SimCluster::Process {
 public:
  Process(World& world, NodeContext& context, BrokerConfig config, const mutation::Switches& switches,
          std::vector<std::string>& fatals)
      : world_(world),
        context_(context),
        fatals_(fatals),
        broker_(
            context.env, std::move(config), switches, [this](const Error& error) { fatal(error.to_string()); },
            kv::pinned_rocks_factory(
                context.env.disk, [this](const std::string& what) { fatal(what); },
                [&switches] { return switches.active(mutation::Bug::raft_damaged_end_believed); })) {
    context_.env.scheduler.spawn(run(this), "broker");
  }

  server::Broker& broker() { return broker_; }

  static env::Task<> shut_down(Process* self) {
    co_await self->broker_.stop();
    self->context_.exit();
  }

 private:
  static env::Task<> run(Process* self) {
    const Status started = co_await self->broker_.start();
    if (!started && started.error().code != Errc::closed) self->fatal(started.error().to_string());
  }
  void fatal(const std::string& why) {
    // A crash drawn inside a file call fails that call too: the broker's answer to it is no news.
    const bool dead =
        world_.state(context_.node) == NodeState::down || world_.incarnation(context_.node) != context_.incarnation;
    if (dead) return;
    if (!world_.disk(context_.node).has_failed()) {  // else ending itself is what a broker should do
      fatals_.push_back(
          fmt::format("node {} at {} ns: {}", context_.node, world_.now().time_since_epoch().count(), why));
    }
    context_.fatal(why);
  }

  World& world_;
  NodeContext& context_;
  std::vector<std::string>& fatals_;
  server::Broker broker_;
};

SimCluster::SimCluster(ClusterOptions options)
    : options_(std::move(options)),
      world_(WorldOptions{options_.seed, options_.loop, {}, options_.network, options_.buggify, options_.log_draws}),
      invariants_(world_, kLogDir) {
  for (const mutation::Bug bug : options_.mutations) switches_[kClientsNode].turn_on(bug);
  (void)switches_[kClientsNode];
  for (NodeId id = 1; id <= options_.nodes; ++id) {
    for (const mutation::Bug bug : options_.mutations) switches_[id].turn_on(bug);
    const Result<BrokerConfig> config = cluster_config(id, options_.nodes, options_.config);
    ORDEAL_CHECK(config.has_value(), "node {}: {}", id, config.error().to_string());
    world_.add_node(id, node_host(id), [this, id, config = *config](NodeContext& context) {
      return std::make_shared<Process>(world_, context, config, switches_[id], fatals_);
    });
  }
  invariants_.look_at_stable([this](NodeId node, const TopicPartition& at) -> std::optional<Offset> {
    const auto seen = status(node, at);
    return seen ? std::optional(seen->last_stable) : std::nullopt;
  });
  if (!options_.mutations.empty()) world_.watch_steps([this] { watch_switches(); });
}

SimCluster::~SimCluster() = default;

std::vector<Endpoint> SimCluster::bootstrap() const {
  std::vector<Endpoint> all;
  for (NodeId id = 1; id <= options_.nodes; ++id) all.push_back({node_host(id), kClientPort});
  return all;
}

std::uint64_t SimCluster::ran(mutation::Bug bug) const {
  std::uint64_t sum = 0;
  for (const auto& [node, switches] : switches_) sum += switches.ran(bug);
  return sum;
}

// A branch asked for all the time would drown the trace.
void SimCluster::watch_switches() {
  constexpr std::uint64_t kOneByOne = 100;
  for (const mutation::Bug bug : options_.mutations) {
    NodeId who = kNoNode;
    for (const auto& [id, switches] : switches_) {
      std::uint64_t& before = seen_[{id, bug}];
      if (std::exchange(before, switches.ran(bug)) != switches.ran(bug)) who = id;
    }
    if (who == kNoNode) continue;
    const std::uint64_t run = ran(bug);
    if (std::uint64_t& told = told_[bug]; run > told + told / kOneByOne)
      told = run;
    else
      continue;
    branch_runs_.push_back({bug, run, who, world_.now()});
    const bool client = who == kClientsNode;
    const bool died = !client && world_.state(who) == NodeState::down;  // in that very step
    world_.trace().add({world_.now(),
                        died || client ? 0 : world_.env(who).scheduler.wall_ms(),
                        who,
                        Severity::info,
                        "mutation.ran",
                        {{"name", std::string(mutation::info_of(bug).name)}, {"run", static_cast<std::int64_t>(run)}}});
  }
}

// ---- verbs

void SimCluster::note_begin(std::string kind, std::vector<NodeId> nodes, std::string evidence) {
  FaultEvent event;
  event.at = world_.now();
  event.event = "fault.begin";
  event.step = fmt::format("s{}", faults_.size() + 1);
  event.kind = std::move(kind);
  for (const NodeId node : nodes) event.targets.push_back(plan::node_name(node));
  event.verified = true;
  event.evidence = std::move(evidence);
  faults_.push_back(std::move(event));
}

// Ends the latest open fault of that kind on that node; a verb without one (a first start) heals nothing.
void SimCluster::note_heal(const std::string& kind, NodeId node) {
  for (std::size_t i = faults_.size(); i-- > 0;) {
    const FaultEvent& begun = faults_[i];
    if (begun.event != "fault.begin" || !begun.kind.starts_with(kind)) continue;
    if (begun.kind == "disk.bitflip" || begun.kind == "disk.wipe") continue;  // nothing ends damage
    if (node != kNoNode && std::ranges::find(begun.targets, plan::node_name(node)) == begun.targets.end()) continue;
    const bool ended = std::ranges::any_of(
        faults_, [&](const FaultEvent& other) { return other.event == "fault.heal" && other.step == begun.step; });
    if (ended) continue;
    FaultEvent event = begun;
    event.at = world_.now();
    event.event = "fault.heal";
    faults_.push_back(std::move(event));
    return;
  }
}

void SimCluster::start_all() {
  for (const NodeId id : world_.nodes())
    if (world_.state(id) == NodeState::down) start(id);
}

void SimCluster::start(NodeId node) {
  constexpr std::size_t kFatalsMax = 20;  // the run has failed, and a broker that exits at each start would do so for ever
  if (fatals_.size() >= kFatalsMax) return;
  world_.start(node);
  for (const char* kind : {"proc.kill", "proc.restart", "node.power_cut", "node.crash", "node.amnesia", "node.rollback", "broker.remove"})
    note_heal(kind, node);
}

void SimCluster::kill(NodeId node) {
  world_.kill(node);
  note_begin("proc.kill", {node}, "killed by the script");
}

void SimCluster::pause(NodeId node) {
  world_.pause(node);
  note_begin("proc.pause", {node}, "paused by the script");
}

void SimCluster::resume(NodeId node) {
  world_.resume(node);
  note_heal("proc.pause", node);
}

void SimCluster::stop(NodeId node) {
  if (world_.state(node) == NodeState::down) return;
  if (!world_.started(node)) return world_.kill(node);  // as SIGTERM does before a handler is installed
  world_.env(node).scheduler.spawn(Process::shut_down(&world_.process<Process>(node)), "broker.shutdown");
}

namespace {
std::vector<NodeId> nodes_among(std::initializer_list<std::string> hosts, int nodes) {
  std::vector<NodeId> ids;
  for (NodeId id = 1; id <= nodes; ++id)
    if (std::ranges::find(hosts, node_host(id)) != hosts.end()) ids.push_back(id);
  return ids;
}
}  // namespace

void SimCluster::cut(const std::string& a, const std::string& b, std::uint16_t port) {
  world_.cut(a, b, port);
  note_begin("net.partition", nodes_among({a, b}, options_.nodes), fmt::format("{} from {}, port {}", a, b, port));
}

void SimCluster::heal(const std::string& a, const std::string& b, std::uint16_t port) {
  world_.heal(a, b, port);
  const std::vector<NodeId> nodes = nodes_among({a, b}, options_.nodes);
  note_heal("net.", nodes.empty() ? kNoNode : nodes.front());
}

void SimCluster::isolate(NodeId node, std::uint16_t port) {
  for (const NodeId other : world_.nodes())
    if (other != node) world_.cut(node_host(node), node_host(other), port);
  note_begin("net.partition", {node}, fmt::format("from every other node, port {}", port));
}

void SimCluster::rejoin(NodeId node, std::uint16_t port) {
  for (const NodeId other : world_.nodes())
    if (other != node) world_.heal(node_host(node), node_host(other), port);
  note_heal("net.", node);
}

void SimCluster::heal_all() {
  world_.heal_all();
  for (std::size_t open = faults_.size(); open > 0; --open) note_heal("net.", kNoNode);
  for (const NodeId id : world_.nodes()) world_.disk(id).clear_faults();
  for (std::size_t open = faults_.size(); open > 0; --open) note_heal("disk.", kNoNode);
}

// ---- sight

server::Broker* SimCluster::broker(NodeId node) {
  if (world_.state(node) == NodeState::down || !world_.started(node)) return nullptr;
  server::Broker& found = world_.process<Process>(node).broker();
  return found.serving() ? &found : nullptr;
}

std::optional<meta::QuorumStatus> SimCluster::quorum(NodeId node) {
  if (world_.state(node) == NodeState::down || !world_.started(node)) return std::nullopt;
  meta::Node* found = world_.process<Process>(node).broker().started_node();
  return found == nullptr ? std::nullopt : std::optional(found->quorum());
}

bool SimCluster::serving(NodeId node) { return broker(node) != nullptr; }

// ---- time

bool SimCluster::wait_until(const std::function<bool()>& done, Duration bound) {
  constexpr Duration kLook = 5ms;  // looking after every step would cost more than the step
  const Instant limit = world_.now() + bound;
  while (!done()) {
    if (world_.now() >= limit) return false;
    world_.run_until(std::min(limit, world_.now() + kLook));
  }
  return true;
}

bool SimCluster::wait_ready(Duration bound) {
  return wait_until([this] { return std::ranges::all_of(world_.nodes(), [this](NodeId id) { return serving(id); }); },
                    bound);
}

bool SimCluster::wait_whole(Duration bound) {
  return wait_until([this] { return why_not_whole().empty(); }, bound);
}

namespace {
env::Task<> and_tell(env::Task<> task, std::shared_ptr<bool> done) {
  co_await std::move(task);
  *done = true;
}
}  // namespace

bool SimCluster::finish(env::Env& where, env::Task<> task, std::string_view name, Duration bound) {
  auto done = std::make_shared<bool>(false);
  where.scheduler.spawn(and_tell(std::move(task), done), name);
  return wait_until([done] { return *done; }, bound);
}

}  // namespace ordeal::sim
