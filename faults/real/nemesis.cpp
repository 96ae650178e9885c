#include "faults/real/nemesis.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/utsname.h>

#include <algorithm>

#include "broker/base/json.h"
#include "faults/plan/text.h"
#include "faults/real/clock.h"
#include "faults/scenario/refusals.h"
#include "faults/real/netns.h"

namespace ordeal::nemesis {

using nlohmann::json;

namespace {

// "192.0.2.7:9092"; none when it is no such thing.
std::optional<Place> place_of(const std::string& text) {
  const std::size_t colon = text.rfind(':');
  Place place;
  if (colon == std::string::npos || ::inet_pton(AF_INET, text.substr(0, colon).c_str(), &place.address) != 1) return {};
  place.port = plan::parse_int<std::uint16_t>(std::string_view(text).substr(colon + 1)).value_or(0);
  return place.port != 0 ? std::optional(place) : std::nullopt;
}

// Only the nemesis and the processes that it starts see the change.
Status replace_hosts_file(const std::string& path) {
  ORDEAL_TRY(enter_private_mounts());
  if (::mount(path.c_str(), "/etc/hosts", nullptr, MS_BIND, nullptr) != 0) return fail_errno("mounting " + path);
  return {};
}

constexpr Duration kTracePoll = 5ms;
constexpr std::size_t kLineMax = 16 << 20;
}  // namespace

Nemesis::Nemesis(int input, int output, Privileges privileges)
    : input_(input), privileges_(privileges), rootless_(privileges != Privileges::root), journal_(output) {}

int Nemesis::run() {
  journal_.event("nemesis.start", {{"pid", ::getpid()}, {"rootless", rootless_}, {"version", ORDEAL_VERSION}});
  loop_.watch(input_, [this] { read_input(); });
  loop_.on_idle([this] { return idle(); });
  loop_.run();
  world_.kill_everything();
  if (const Status released = world_.equipment.release_volumes(); !released) {
    journal_.event("error", {{"error", "the data directories were not saved: " + released.error().text}});
  }
  journal_.event("nemesis.stop", {{"pid", ::getpid()}});
  return 0;
}

void Nemesis::read_input() {
  char buffer[64 * 1024];
  const ssize_t got = ::read(input_, buffer, sizeof buffer);
  if (got < 0 && (errno == EINTR || errno == EAGAIN)) return;
  if (got <= 0) return loop_.stop();  // whoever started us has gone: leave in order
  pending_input_.append(buffer, static_cast<std::size_t>(got));
  std::size_t from = 0;
  for (std::size_t end = pending_input_.find('\n'); end != std::string::npos; end = pending_input_.find('\n', from)) {
    const std::string line = pending_input_.substr(from, end - from);
    from = end + 1;
    if (line.find_first_not_of(" \t\r") != std::string::npos) dispatch(line);
  }
  pending_input_.erase(0, from);
  if (pending_input_.size() > kLineMax) {
    journal_.refuse(nullptr, "an input line is longer than 16 MiB");
    loop_.stop();
  }
}

void Nemesis::dispatch(const std::string& line) {
  const json command = try_json(line);
  if (!command.is_object()) return journal_.refuse(nullptr, "not a JSON object: " + line.substr(0, 200));
  const json re = command.value("re", json(nullptr));
  if (!command.contains("cmd") || !command["cmd"].is_string()) return journal_.refuse(re, "\"cmd\" is missing");
  const std::string name = command["cmd"];
  try {
    execute(name, command, re);
  } catch (const json::exception& error) {  // a field of the wrong type: the JSON library's way to say so
    journal_.refuse(re, name + ": " + error.what());
  }
}

void Nemesis::execute(const std::string& name, const json& command, const json& re) {
  if (name == "ping") return journal_.reply(re, json::object());
  if (name == "shutdown") {
    journal_.reply(re, json::object());
    return loop_.stop();
  }
  if (name == "setup") return setup(command, re);
  if (!world_.built()) return journal_.refuse(re, name + ": `setup` must be called first");
  if (name == "spawn") return spawn(command, re);
  if (name == "stop") return stop_process(command, re);
  if (name == "wait") return wait_process(command, re);
  if (name == "signal") return signal_process(command, re);
  if (name == "exec") return exec(command, re);
  if (name == "plan.start") return plan_start(command, re);
  if (name == "plan.stop") return plan_stop(re);
  if (name == "script.play") return script_play(command, re);
  if (name == "script.stop") return script_stop(re);
  if (name == "fault.begin") return fault_begin(command, re);
  if (name == "fault.heal") return fault_heal(command, re);
  if (name == "heal.all") return heal_all(re);
  if (name == "fetches.tap") return tap_fetches(command, re);
  if (name == "converge") return converge(command, re);
  if (name == "matrix") return matrix(re);
  if (name == "status") return status(re);
  const auto reply = [&](const Status& done) {
    done ? journal_.reply(re, json::object()) : journal_.refuse(re, done.error().text);
  };
  if (name == "trial.switch") {
    if (script_ || !plan_over_ || !injector_.active().empty()) return journal_.refuse(re, "faults are still scheduled");
    world_.view.partitions.clear();  // a topic that is created again starts at epoch 0
    journal_.event("nemesis.stop", {{"pid", ::getpid()}});
    const Status opened = journal_.open_file(command.at("faults"));
    if (opened) journal_.event("env", environment());
    return reply(opened);
  }
  if (name == "unmount") return reply(world_.equipment.release_volumes());
  if (name == "proxy.attach") {
    if (world_.messages() == nullptr) return journal_.refuse(re, "the message proxy was not set up");
    return reply(world_.messages()->attach(command.at("path")));
  }
  if (name == "report") {
    const Report report{command.at("status"), command.at("evidence"), command.value("pids", Report().pids)};
    return reply(injector_.report(command.at("id"), report));
  }
  if (name == "relay") return reply(world_.redirect_relay(command.at("id"), command.at("address"), command.at("port")));
  if (name == "follow") {
    follow(command.at("traces"));
    return journal_.reply(re, json::object());
  }
  if (name == "ops") {
    if (plan_) plan_->player().operations(command.at("count").get<std::int64_t>());
    return journal_.reply(re, json::object());
  }
  journal_.refuse(re, "unknown command '" + name + "'");
}

// ---- setup and facts ----

json Nemesis::environment() const {
  utsname kernel{};
  ::uname(&kernel);
  json fields = {{"kernel", kernel.release},
                 {"tcp_profile", tcp_profile_},
                 {"sysctls", world_.network().sysctls()},
                 {"congestion_control", congestion_control_},
                 {"cpus", ::sysconf(_SC_NPROCESSORS_ONLN)},
                 {"rootless", rootless_}};
  if (world_.owns_network()) fields["firewall"] = world_.firewall().placement();
  fields.update(world_.equipment.techniques());
  return fields;
}

void Nemesis::setup(const json& command, const json& re) {
  if (world_.built()) return journal_.refuse(re, "`setup` was already called");
  const Instant start = now();
  const std::string network = command.value("network", "own");
  if (network != "own" && network != "caller" && network != "loopback") {
    return journal_.refuse(re, "`network` must be own, loopback or caller, not '" + network + "'");
  }
  const bool own = network == "own", on_loopback = network == "loopback";
  if (on_loopback ? privileges_ != Privileges::none : own && privileges_ == Privileges::none) {
    return journal_.refuse(re, "the nemesis must be started with --loopback for that network, and without it for its own");
  }
  const auto hosts = [&](const char* key) {
    World::Hosts list;
    for (const json& host : command.value(key, json::array())) {
      list.push_back({host.at("id"), own || on_loopback ? host.at("ip").get<std::string>() : "", host.value("netns", ""),
                      place_of(host.value("stands_for", ""))});
    }
    return list;
  };
  const World::Hosts nodes = hosts("nodes");
  for (const char* key : {"nodes", "clients"}) {
    for (const json& host : command.value(key, json::array())) {
      if (!host.contains("stands_for") || place_of(host.value("stands_for", ""))) continue;
      return journal_.refuse(re, fmt::format(
          "{}: `stands_for` must be an IPv4 address and a port", host.value("id", "")));
    }
  }
  std::map<Place, Place> aliases;
  for (const auto& [dialled, meant] : command.value("aliases", std::map<std::string, std::string>())) {
    const std::optional<Place> from = place_of(dialled), to = place_of(meant);
    if (!from || !to) return journal_.refuse(re, "each alias must map an IPv4 address and port to another");
    aliases[*from] = *to;
  }
  std::vector<Ipv6Alias> ipv6_aliases;
  for (const json& alias : command.value("ipv6_aliases", json::array())) {
    const std::optional<Place> to = place_of(alias.at("to"));
    if (!to) return journal_.refuse(re, "`to` of an IPv6 alias must be an IPv4 address and a port");
    ipv6_aliases.push_back({alias.at("address"), alias.at("port"), *to});
  }
  if (!own && !on_loopback && !nodes.empty()) return journal_.refuse(re, "`nodes` requires a network that the nemesis creates");
  const bool own_control = command.contains("congestion_control");
  if (!own && own_control) return journal_.refuse(re,
      "`congestion_control` requires a network that the nemesis creates");
  congestion_control_ = command.value("congestion_control", read_sysctl("net.ipv4.tcp_congestion_control"));
  world_.quorum = command.value("quorum", true);
  for (const json& node : command.value("nodes", json::array())) {
    if (node.contains("name")) world_.view.named[node["name"]] = node.at("id");
    if (!node.value("broker", true)) world_.view.metadata.insert(node.at("id").get<std::string>());
  }
  for (const json& client : command.value("clients", json::array())) {
    if (client.contains("name")) world_.view.named[client["name"]] = client.at("id");
    if (client.value("service", false)) world_.view.services.insert(client.at("id").get<std::string>());
  }
  world_.view.zookeeper = command.value("controllers", "") == "zookeeper";
  untracked_ = command.value("untracked", untracked_);
  world_.mover = command.value("mover", std::vector<std::string>());
  for (const auto& [field, verbs] : {std::pair{"delegated", &world_.delegated}, {"permitted", &world_.permitted}}) {
    for (const std::string& name : command.value(field, std::vector<std::string>())) {
      const std::optional<plan::Verb> verb = plan::parse_verb(name);
      if (!verb) return journal_.refuse(re, fmt::format("`{}`: there is no fault '{}'", field, name));
      verbs->insert(*verb);
    }
  }
  world_.partitions = command.value("partitions", world_.partitions);
  tcp_profile_ = command.value("tcp", "fast-heal");
  if (tcp_profile_ != "fast-heal" && tcp_profile_ != "default") {
    return journal_.refuse(re, "`tcp` must be fast-heal or default, not '" + tcp_profile_ + "'");
  }
  const auto profile = tcp_profile_ == "fast-heal" ? TcpProfile::fast_heal : TcpProfile::kernel;
  if (const std::string path = command.value("faults", ""); !path.empty()) {
    if (const Status opened = journal_.open_file(path); !opened) return journal_.refuse(re, opened.error().text);
  }
  Status ready = own           ? world_.build(nodes, hosts("clients"), profile, aliases)
                 : on_loopback ? build_on_loopback(command, nodes, hosts("clients"), aliases)
                               : world_.stay_outside(hosts("clients"));
  if (ready && own) ready = world_.add_ipv6_aliases(ipv6_aliases);
  if (ready && own_control) ready = world_.network().use_congestion_control(congestion_control_);
  if (ready && command.contains("hosts_file")) ready = replace_hosts_file(command["hosts_file"]);
  if (ready) ready = equip(command);
  if (!ready) return journal_.refuse(re, "setup: " + ready.error().text);
  const ProbeReport report = world_.probe();
  journal_.event("env", environment());
  journal_.reply(re, {{"took_ms", (now() - start) / 1ms},
                      {"matrix", report.evidence},
                      {"env", environment()},
                      {"rootless", rootless_}});
}

// Installs what the faults of the plan or script need. A facility cannot be added once processes run.
Status Nemesis::equip(const json& command) {
  plan::Plan plan;
  if (command.contains("plan")) {
    auto read = plan_of(command["plan"]);
    if (!read) return fail(read.error());
    plan = std::move(*read);
  }
  if (command.contains("scenario")) {
    const auto read = scenario::parse_scenario(command["scenario"].get<std::string>(), "scenario");
    if (!read) return fail(read.error());
    std::ranges::copy(scenario::faults_as_plan(read->script).steps, std::back_inserter(plan.steps));
  }
  const Proxied proxied = plan::facilities_of(plan).contains(plan::Facility::message_proxy) ? Proxied::all : Proxied::clients;
  if (command.value("messages", false)) plan.steps.push_back({.verb = plan::Verb::net_message});
  std::map<plan::Facility, plan::Verb> needed = plan::facilities_of(plan);
  // A container holds on to its mount, and only a FUSE mount outlives a power cut.
  if (!world_.owns_brokers() && needed.contains(plan::Facility::volumes))
    needed.emplace(plan::Facility::file_calls, needed.at(plan::Facility::volumes));
  if (needed.contains(plan::Facility::file_calls)) needed.erase(plan::Facility::volumes);
  for (const auto& [facility, verb] : needed) {
    const bool supported = world_.delegated.contains(verb) || world_.permitted.contains(verb) ||
                           plan::why_unsupported(verb, facility, world_.hosting()).empty();
    if (!supported) continue;  // the plan is refused when it starts
    const bool is_of_proxy = facility == plan::Facility::message_proxy || facility == plan::Facility::link_engine;
    if (world_.loopback() != nullptr && is_of_proxy) continue;  // it already runs
    const Status installed = facility == plan::Facility::message_proxy
                                 ? start_message_proxy(command, proxied)
                                 : world_.equipment.install(facility, command, world_.network());
    if (!installed) return fail(installed.error().at(fmt::format("{} is not available", plan::verb_name(verb))));
  }
  return {};
}

Result<sim::Protocol> Nemesis::controllers_protocol(const json& command) const {
  const std::string controllers = command.value("controllers", "ordeal");
  if (world_.view.zookeeper) return sim::Protocol::none;
  if (controllers != "ordeal" && controllers != "kafka") {
    return fail(Errc::invalid_argument, "`controllers` must be ordeal, kafka or zookeeper, not '" + controllers + "'");
  }
  return controllers == "kafka" ? sim::Protocol::kafka : sim::Protocol::control;
}

Status Nemesis::start_message_proxy(const json& command, Proxied proxied) {
  const auto controllers = controllers_protocol(command);
  return controllers ? world_.carry_messages(*controllers, proxied) : Status(fail(controllers.error()));
}

Status Nemesis::build_on_loopback(const json& command, const World::Hosts& nodes, const World::Hosts& clients,
                                  const std::map<Place, Place>& aliases) {
  const auto controllers = controllers_protocol(command);
  if (!controllers) return fail(controllers.error());
  LoopbackSetup setup{.first_port = command.at("first_port"), .controllers = *controllers, .aliases = {}, .services = {}};
  setup.services = command.value("service_ports", setup.services);
  if (command.value("secured", false)) setup.brokers = setup.controllers = sim::Protocol::none;
  for (const auto& [dialled, meant] : aliases) setup.aliases.push_back(dialled);
  return world_.build_on_loopback(nodes, clients, setup);
}

void Nemesis::matrix(const json& re) {
  if (!world_.owns_network()) return journal_.refuse(re,
      "the nemesis did not create the network, so there is nothing to probe");
  const ProbeReport report = world_.probe();
  const auto& hosts = world_.network().hosts();
  json names = json::array();
  for (const Host& host : hosts) names.push_back(host.id);
  json by_class = json::object();
  json cut = json::array();
  static constexpr const char* kNames[kProbeClasses] = {"any", "client", "replication", "control"};
  for (std::size_t c = 0; c < kProbeClasses; ++c) {
    json rows = json::array();
    for (std::size_t from = 0; from < hosts.size(); ++from) {
      json row = json::array();
      for (std::size_t to = 0; to < hosts.size(); ++to) {
        row.push_back(report.matrix.at(c, from, to) ? 1 : 0);
        if (c == 0 && !report.matrix.at(c, from, to)) cut.push_back({hosts[from].id, hosts[to].id});
      }
      rows.push_back(std::move(row));
    }
    by_class[kNames[c]] = std::move(rows);
  }
  journal_.reply(re, {{"hosts", names},
                      {"open", by_class["any"]},
                      {"listeners", by_class},
                      {"cut", cut},
                      {"as_expected", report.as_expected},
                      {"evidence", report.evidence}});
}

void Nemesis::status(const json& re) {
  json hosts = json::object();
  for (const Host& host : world_.network().hosts()) hosts[host.id] = host.ip;
  json processes = json::object();
  for (const auto& [id, managed] : world_.processes()) {
    const char* state = !managed->process     ? "new"
                        : !managed->running() ? "exited"
                        : managed->paused     ? "paused"
                                              : "running";
    processes[id] = {{"host", managed->host},
                     {"state", state},
                     {"pid", managed->process ? managed->process->pid() : -1},
                     {"incarnation", managed->incarnation}};
  }
  json faults = json::object();
  for (const auto& [id, fault] : injector_.faults()) {
    static constexpr const char* kStates[] = {"beginning", "held", "healing", "over"};
    static constexpr const char* kOutcomes[] = {"open", "verified", "failed", "missed", "superseded"};
    faults[id] = {{"kind", plan::verb_name(fault->step.verb)},
                  {"targets", fault->resolution.targets},
                  {"state", kStates[static_cast<int>(fault->state)]},
                  {"outcome", kOutcomes[static_cast<int>(fault->outcome)]},
                  {"evidence", fault->evidence}};
  }
  json leaders = json::object();
  for (const auto& [partition, role] : world_.view.partitions) {
    leaders[fmt::format("{}/{}", partition.topic, partition.partition)] = {
        {"leader", role.leader}, {"epoch", role.leader_epoch}, {"isr", role.isr}};
  }
  json fields = {{"hosts", hosts},
                 {"processes", processes},
                 {"faults", faults},
                 {"active", injector_.active()},
                 {"roles",
                  {{"controller", world_.view.controller},
                   {"term", world_.view.controller_term},
                   {"partitions", leaders},
                   {"converged", world_.why_not_whole().empty()},
                   {"why", world_.why_not_whole()}}},
                 {"lost_trace_events", lost_trace_events_}};
  if (plan_) fields["plan"] = {{"over", plan_over_}, {"summary", plan_summary()}};
  journal_.reply(re, std::move(fields));
}

// ---- traces ----

void Nemesis::follow(const json& traces) {
  for (const auto& [node, path] : traces.items()) tails_.insert_or_assign(node, Tail(path.get<std::string>()));
}

void Nemesis::poll_traces() {
  for (auto& [node, tail] : tails_) {
    tail.poll([&](std::string_view line) {
      const auto event = plan::parse_trace_line(line);
      if (event) {
        observe(*event);
      } else {
        ++lost_trace_events_;  // a torn line after SIGKILL; status() tells
      }
    });
  }
}

void Nemesis::observe(const TraceEvent& event) {
  if (event.kind == "trace.dropped") {
    ++lost_trace_events_;
    journal_.event("trace.dropped", {{"node", event.node}});
  }
  const std::string topic = event.word("topic");
  if (std::ranges::any_of(untracked_, [&](const std::string& prefix) { return topic.starts_with(prefix); })) return;
  if (const auto change = plan::RoleTracker::observe(event, world_.view)) {
    injector_.role_changed(change->role, event.at.time_since_epoch().count());
    journal_.event("role.change", {{"role", change->role},
                                   {"from", change->from},
                                   {"to", change->to},
                                   {"epoch", change->epoch},
                                   {"at", event.at.time_since_epoch().count()}});
  }
  if (!plan_over_) plan_->observe(event);
  if (script_) script_->observe(event);
}

Instant Nemesis::idle() {
  if (!world_.built()) return kForever;
  poll_traces();
  Instant wake = kForever;
  if (!tails_.empty()) {
    injector_.check_convergence(plan_ ? plan_->player().plan()->final.converge : Duration(30s));
    wake = now() + kTracePoll;
  }
  if (!plan_over_) {
    wake = std::min(wake, plan_->tick());
    end_plan_if_done();
  }
  return wake;
}

}  // namespace ordeal::nemesis
