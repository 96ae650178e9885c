#include "faults/real/world.h"

#include <fmt/format.h>
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <algorithm>

#include "broker/base/check.h"
#include "faults/plan/text.h"
#include "faults/real/clock.h"
#include "faults/real/netns.h"

namespace ordeal::nemesis {

namespace {

constexpr Duration kPortPoll = 3ms;
constexpr Duration kLauncherPoll = 50ms;
constexpr Duration kSupervisorDelay = 1s;

std::string event_of(const Managed& managed, std::string_view what) {
  return fmt::format("{}.{}", managed.node ? "node" : managed.app ? "app" : managed.service ? "service" : "client", what);
}

bool is_host_name(const std::string& id, char prefix) {
  return id.size() > 1 && id.size() <= 6 && id[0] == prefix && (id[1] != '0' || id == "n0") &&
         plan::parse_int<unsigned>(std::string_view(id).substr(1)).has_value();
}

Fd connect_between(const Host& from, const Host& to, std::uint16_t port) {
  std::optional<InNetns> inside;
  if (from.netns) inside.emplace(from.netns.get());
  return begin_connect(Place{to.address, port});
}

Status check_names(const World::Hosts& hosts, char prefix) {
  for (const HostSpec& host : hosts) {
    if (!is_host_name(host.id, prefix)) {
      return fail(Errc::invalid_argument,
                  fmt::format(
                      "'{}' is not a valid host name: nodes are n1, n2, ... and clients are c1, c2, ...", host.id));
    }
  }
  return {};
}

}  // namespace

nlohmann::json exit_fields(const ExitStatus& status) {
  if (status.signal != 0) return {{"signal", status.signal}, {"core", status.core}};
  return {{"code", status.code}};
}

plan::Hosting World::hosting() const {
  if (loopback_ != nullptr) return plan::Hosting::loopback;
  if (!owns_network()) return plan::Hosting::caller_network;
  if (!owns_brokers()) return plan::Hosting::external;
  return in_containers() ? plan::Hosting::containers : plan::Hosting::local;
}

bool World::has(plan::Facility facility) const {
  using enum plan::Facility;
  if (facility == message_proxy) return messages_ != nullptr;
  if (facility == link_engine && loopback_ != nullptr) return true;
  if (facility == admin) return !mover.empty();
  return facility == signals || facility == firewall || facility == brokers || equipment.has(facility);
}

bool World::in_containers() const {
  return std::ranges::any_of(view.nodes, [this](const std::string& id) { return network_.find(id)->residents.has_value(); });
}

Status World::can_do(const plan::Plan& plan) const {
  ORDEAL_TRY(plan::check_real(plan));
  std::vector<plan::Verb> supported = plan::supported_verbs(hosting());
  supported.insert(supported.end(), delegated.begin(), delegated.end());
  supported.insert(supported.end(), permitted.begin(), permitted.end());
  if (!owns_network() || !owns_brokers()) ORDEAL_TRY(plan::check_verbs(plan, supported, whose()));
  for (const plan::Verb verb : plan::verbs_of(plan)) {
    if (plan::kind_of(verb).facility == plan::Facility::delegate && !delegated.contains(verb))
      return fail(Errc::unsupported, fmt::format("{} needs to be in `delegated` of `setup`", plan::verb_name(verb)));
  }
  if (loopback_ != nullptr) ORDEAL_TRY(plan::check_hosting(plan, hosting()));
  for (const auto& [facility, verb] : plan::facilities_of(plan)) {
    if (delegated.contains(verb)) continue;
    if (const std::string_view why = plan::why_unsupported(verb, facility, hosting()); !why.empty() && !permitted.contains(verb)) {
      return fail(Errc::unsupported,
                  fmt::format("{} is not supported for brokers in containers: {}", plan::verb_name(verb), why));
    }
    if (has(facility)) continue;
    const char* const missing =
        facility == plan::Facility::admin           ? "a program that sends the request: pass `mover`"
        : facility == plan::Facility::message_proxy ? "the message proxy from the start of the trial: pass the plan"
                                                    : "preparation: pass the plan and `machines`";
    return fail(Errc::unsupported, fmt::format("{} needs {} to `setup`", plan::verb_name(verb), missing));
  }
  return {};
}

bool World::delegates(plan::Verb verb, const plan::Resolution& targets) const {
  if (!delegated.contains(verb)) return false;
  if (plan::kind_of(verb).facility == plan::Facility::delegate) return true;
  const auto is_node = [](const std::string& host) { return host.starts_with('n'); };
  if (targets.cuts.empty()) return plan::is_request(verb) || std::ranges::any_of(targets.targets, is_node);
  return std::ranges::any_of(targets.cuts, [&](const plan::Cut& cut) { return is_node(cut.from) && is_node(cut.to); });
}

bool World::has_part_in(const plan::Step& step, const plan::Resolution& targets) const {
  if (!targets.cuts.empty()) return true;
  const auto equipped = [this](const std::string& host) {
    return equipment.volumes.contains(host) || equipment.clocks.contains(host);
  };
  return equipment.has(plan::facility_of(step.verb, step.params)) && std::ranges::any_of(targets.targets, equipped);
}

std::string_view World::whose() const {
  if (!owns_network()) return "a trial on an external network";
  return owns_brokers() ? "a trial on real processes" : "a trial on an external cluster";
}

std::string World::why_not_whole() const {
  if (quorum || !view.controller.empty()) return plan::why_not_converged(view);
  plan::WorldView told = view;
  told.controller = "unknown";
  return plan::why_not_converged(told);
}

Status World::stay_outside(const Hosts& clients) {
  ORDEAL_TRY(check_names(clients, 'c'));
  network_ = Switch::names_only(clients);
  for (const HostSpec& client : clients) view.clients.push_back(client.id);
  built_ = true;
  return {};
}

Status World::build(const Hosts& nodes, const Hosts& clients, TcpProfile profile, std::map<Place, Place> aliases) {
  ORDEAL_TRY(check_names(nodes, 'n'));
  ORDEAL_TRY(check_names(clients, 'c'));
  Hosts all = nodes;
  all.insert(all.end(), clients.begin(), clients.end());
  auto outside = current_netns();
  if (!outside) return fail(outside.error());
  outside_ = std::move(*outside);
  const auto elsewhere = std::ranges::count_if(nodes, [](const HostSpec& node) { return node.stands_for.has_value(); });
  brokers_elsewhere_ = elsewhere != 0;
  if (brokers_elsewhere_ && elsewhere != std::ssize(nodes)) return fail(Errc::invalid_argument, "the nodes must be either all external or all local");
  if (std::ranges::any_of(all, [](const HostSpec& host) { return host.stands_for.has_value(); })) {
    ORDEAL_TRY(start_relay(relay_));  // while this is still the caller's network
  }
  ORDEAL_TRY(enter_new_netns());
  auto network = Switch::build(all, profile);
  if (!network) return fail(network.error());
  network_ = std::move(*network);
  auto firewall = Firewall::create(network_.hosts());
  if (!firewall) return fail(firewall.error());
  auto prober = Prober::create(network_.hosts());
  if (!prober) return fail(prober.error());
  firewall_ = std::move(*firewall);
  prober_ = std::make_unique<Prober>(std::move(*prober));
  add_to_view(nodes, clients);
  const ProbeReport report = probe(2s);
  if (!report.as_expected) return fail(Errc::io, "the new network does not work: " + report.evidence);
  if (relay_ || !aliases.empty()) ORDEAL_TRY(lead_outside(std::move(aliases)));
  built_ = true;
  return {};
}

void World::add_to_view(const Hosts& nodes, const Hosts& clients) {
  for (const HostSpec& node : nodes) {
    if (!view.metadata.contains(node.id)) view.nodes.push_back(node.id);
    if (owns_brokers()) view.killed.insert(node.id);  // until it is started
  }
  for (const HostSpec& client : clients) {
    if (client.stands_for) view.services.insert(client.id);
    if (!view.services.contains(client.id)) view.clients.push_back(client.id);
  }
}

Status World::build_on_loopback(const Hosts& nodes, const Hosts& clients, const LoopbackSetup& setup) {
  ORDEAL_TRY(check_names(nodes, 'n'));
  ORDEAL_TRY(check_names(clients, 'c'));
  Hosts all = nodes;
  all.insert(all.end(), clients.begin(), clients.end());
  auto network = Switch::on_loopback(all);
  if (!network) return fail(network.error());
  network_ = std::move(*network);
  auto links = std::make_unique<LoopbackNetwork>(network_);
  ORDEAL_TRY(watch_proxy(links->start_proxy(setup)));
  for (const HostSpec& node : nodes) ORDEAL_TRY(links->set_listening(node.id, false));
  loopback_ = links.get();
  firewall_ = std::move(links);
  add_to_view(nodes, clients);
  built_ = true;
  return {};
}

Result<Process> World::spawn_on(const Host& host, const SpawnSpec& spec, int netns) {
  auto process = Process::spawn(spec, netns);
  if (process && loopback_ != nullptr) ORDEAL_TRY(loopback_->add_process(host.id, process->supervisor()));
  return process;
}

ProbeReport World::probe(Duration patience) {
  if (!owns_network()) return {{}, true,
      "the network is external, so no link was blocked and there is nothing to probe"};
  const std::set<PortCut>& cuts = firewall_->cuts();
  const auto& hosts = network_.hosts();
  const auto expected = [&](std::size_t probe_class, std::size_t from, std::size_t to) {
    PortCut cut{hosts[from].port, hosts[to].port, 0};
    if (cuts.contains(cut)) return false;
    cut.port = kProbePorts[probe_class];
    return !cuts.contains(cut);
  };
  return loopback_ != nullptr ? loopback_->measure(expected) : prober_->measure(expected, patience);
}

Result<Managed*> World::add(Managed managed) {
  const Host* host = network_.find(managed.host);
  if (host == nullptr) return fail(Errc::not_found, fmt::format("there is no host '{}'", managed.host));
  if (managed.launcher && !host->residents) {
    return fail(Errc::invalid_argument, fmt::format(
        "a launcher needs a host whose namespace was passed to `setup`, but the nemesis created the namespace of '{}'",
                                                    managed.host));
  }
  if (managed.id == managed.host) equipment.attach(managed.host, managed.spec);
  std::unique_ptr<Managed>& slot = processes_[managed.id];
  if (slot && slot->running()) {
    return fail(Errc::already_exists, fmt::format(
        "'{}' is already running (pid {})", managed.id, slot->process->pid()));
  }
  const int incarnation = slot ? slot->incarnation : 0;
  slot = std::make_unique<Managed>(std::move(managed));
  slot->incarnation = incarnation;
  if (slot->spare) update_view(*slot);
  return slot.get();
}

Status World::start(Managed& managed) {
  ORDEAL_CHECK(!managed.running(), "{} is already running", managed.id);
  const Host* host = network_.find(managed.host);
  if (managed.launcher) managed.spec.starts = host->residents;
  ORDEAL_TRY(equipment.set_disk_state(managed.id, DiskState::on));
  struct stat log {};
  managed.log_start = ::stat(managed.spec.stdout_path.c_str(), &log) == 0 ? log.st_size : 0;
  managed.started = now();
  if (loopback_ != nullptr && managed.is_server()) ORDEAL_TRY(loopback_->set_listening(managed.host, true));
  auto process = spawn_on(*host, managed.spec, managed.launcher ? outside_.get() : host->netns.get());
  if (!process) return fail(process.error());
  managed.process.emplace(std::move(*process));
  ++managed.incarnation;
  managed.expecting_exit = false;
  managed.killed_late = false;
  managed.harmed = managed.startup_was_hit = false;
  managed.paused = false;
  managed.serving = managed.port == 0;
  update_view(managed);
  nlohmann::json fields = {{"id", managed.id},
                           {"pid", managed.process->pid()},
                           {"incarnation", managed.incarnation},
                           {"host", managed.host}};
  if (managed.node) fields["node"] = std::stoi(managed.host.substr(1));
  journal_.event(event_of(managed, "start"), std::move(fields));
  Managed* stable = &managed;  // owned by processes_ through a pointer, and unwatched before it goes
  loop_.watch(managed.process->pidfd(), [this, stable] {
    if (stable->process->reap()) ended(*stable);
  });
  return {};
}

Status World::start_serving(Managed& managed) {
  ORDEAL_TRY(start(managed));
  when_serving(managed, managed.ready_timeout, [](const Result<Duration>&) {});
  return {};
}

Status World::kill(Managed& managed) {
  managed.expecting_exit = true;
  ORDEAL_TRY(managed.process->signal(SIGKILL));
  return equipment.set_disk_state(managed.id, DiskState::draining);
}

void World::ended(Managed& managed) {
  loop_.unwatch(managed.process->pidfd());
  const ExitStatus status = *managed.process->exit();
  if (managed.process->escaped()) {  // ending the nemesis ends the PID namespace, and with it what has escaped
    fmt::print(stderr, "ordeal-nemesis: the supervisor of {} was killed ({}), so faults could miss its processes\n",
               managed.id, status.to_string());
    journal_.event("supervisor.gone", {{"id", managed.id}});
    loop_.stop();
  }
  if (loopback_ != nullptr && managed.is_server()) (void)loopback_->set_listening(managed.host, false);  // a dead proxy is an event
  const bool gave_up = status.signal == 0 && status.code < 128;  // a wrapper or container reports a signal as a higher code
  managed.startup_was_hit = managed.node && !managed.expecting_exit && gave_up && has_fault_hit_startup(managed);
  managed.harmed |= managed.startup_was_hit;
  // A client that finished its work has every right to leave; a broker has not.
  // No fault excuses a segmentation fault, though.
  const bool harmed = (managed.harmed || managed.harmful_faults > 0) && !managed.expecting_exit && status.signal != SIGSEGV;
  const bool expected = managed.expecting_exit || (harmed && managed.node) || (!managed.node && !managed.app && !managed.service && status.clean());
  nlohmann::json fields = {{"id", managed.id},
                           {"pid", managed.process->pid()},
                           {"incarnation", managed.incarnation},
                           {"expected", expected}};
  if (managed.node) fields["node"] = std::stoi(managed.host.substr(1));
  fields.update(exit_fields(status));
  if (harmed) fields["after_fault"] = true;
  managed.paused = false;
  update_view(managed);
  journal_.event(event_of(managed, "exit"), std::move(fields));
  const bool recovers = harmed && managed.node && managed.harmful_faults == 0;
  if (recovers || (!expected && managed.supervised)) start_again_later(managed);
  const auto waiters = std::move(managed.exit_waiters);
  managed.exit_waiters.clear();
  for (const auto& waiter : waiters) waiter(status);
}

void World::start_again_later(const Managed& managed) {
  loop_.call_at(now() + kSupervisorDelay, [this, id = managed.id, incarnation = managed.incarnation] {
    Managed& ended = *find(id);
    if (!(ended.supervised || (ended.node && ended.harmed)) || ended.incarnation != incarnation) return;
    if (const Status started = start_serving(ended); !started) {
      journal_.event(event_of(ended, "failed"), {{"id", id}, {"why", started.error().text}});
    }
  });
}

Status World::signal(Managed& managed, int number) {
  Status sent = managed.process->terminate(number);
  if (sent || sent.error().code != Errc::not_found || !managed.running()) return sent;
  loop_.call_at(now() + kLauncherPoll, [this, id = managed.id, incarnation = managed.incarnation, number] {
    Managed& later = *find(id);
    // It fails only for a process that has ended meanwhile, which is told as an event.
    if (later.incarnation == incarnation) (void)signal(later, number);
  });
  return {};
}

Status World::stop(Managed& managed, int number, Duration timeout) {
  managed.expecting_exit = true;
  loop_.call_at(now() + timeout, [this, id = managed.id, incarnation = managed.incarnation] {
    Managed& late = *find(id);
    if (late.incarnation != incarnation || !late.running()) return;
    late.killed_late = true;
    (void)kill(late);
  });
  return signal(managed, number);
}

bool World::reap(Managed& managed, Duration patience) {
  if (!managed.process) return true;
  const bool ran = managed.running();
  if (!managed.process->reap_within(patience)) return false;
  if (ran) ended(managed);
  return true;
}

void World::when_exited(Managed& managed, std::function<void(const ExitStatus&)> done) {
  if (managed.running()) {
    managed.exit_waiters.push_back(std::move(done));
  } else {
    done(managed.process ? *managed.process->exit() : ExitStatus{});
  }
}

void World::set_supervised(Managed& managed, bool supervised) {
  managed.supervised = supervised;
  update_view(managed);
}

void World::set_paused(Managed& managed, bool paused) {
  managed.paused = paused;
  update_view(managed);
}

// A node counts as killed when its broker does not run, as paused when that is stopped, as starting until its port was
// seen open.
void World::update_view(const Managed& managed) {
  const auto note = [&](std::set<std::string>& hosts, bool is) {
    hosts.erase(managed.host);
    if (is) hosts.insert(managed.host);
  };
  if (managed.spare) note(view.spare, !managed.running() && !managed.supervised);
  if (managed.app && !managed.spare) note(view.app, managed.running() && !managed.paused);
  if (!managed.node) return;
  note(view.killed, !managed.running());
  note(view.starting, managed.running() && !managed.serving);
  note(view.paused, managed.paused);
}

Managed* World::find(const std::string& id) {
  const auto found = processes_.find(id);
  return found == processes_.end() ? nullptr : found->second.get();
}

std::vector<Managed*> World::on_host(const std::string& host) {
  std::vector<Managed*> list;
  for (auto& [id, managed] : processes_) {
    if (managed->host == host) list.push_back(managed.get());
  }
  return list;
}

struct World::PortWait {
  std::string id;
  int incarnation;
  Instant start;
  Instant deadline;
  Fd socket;
  std::function<void(Result<Duration>)> done;
};

void World::when_serving(Managed& managed, Duration timeout, std::function<void(Result<Duration>)> done) {
  if (managed.port == 0) return done(Duration::zero());
  auto wait = std::make_shared<PortWait>();
  wait->id = managed.id;
  wait->incarnation = managed.incarnation;
  wait->start = now();
  wait->deadline = wait->start + timeout;
  wait->done = std::move(done);
  poll_port(wait);
}

void World::poll_port(const std::shared_ptr<PortWait>& wait) {
  Managed* managed = find(wait->id);
  if (managed == nullptr || managed->incarnation != wait->incarnation || !managed->running()) {
    const bool ended = managed != nullptr && managed->process && managed->process->exit();
    return wait->done(fail(Errc::closed, fmt::format("{} ended before it started serving ({})", wait->id,
                                                     ended ? managed->process->exit()->to_string() : "replaced")));
  }
  if (wait->socket) {
    pollfd poll{wait->socket.get(), POLLOUT, 0};
    if (::poll(&poll, 1, 0) > 0) {
      const int error = connect_error(wait->socket);
      wait->socket.close();
      if (error == 0) {
        const Duration took = now() - wait->start;
        managed->serving = true;
        update_view(*managed);
        journal_.event(
            event_of(*managed, "serving"),
            {{"id", managed->id}, {"pid", managed->process->pid()}, {"port", managed->port}, {"after_ms", took / 1ms}});
        return wait->done(took);
      }
    }
  }
  if (now() >= wait->deadline) {
    return wait->done(fail(Errc::timed_out, fmt::format("{} does not accept connections on port {} after {} s",
                                                        wait->id, managed->port, (wait->deadline - wait->start) / 1s)));
  }
  if (!wait->socket) {
    wait->socket = connect_between(*network_.find(kHarness), *network_.find(managed->host), managed->port);
  }
  loop_.call_at(now() + kPortPoll, [this, wait] { poll_port(wait); });
}

void World::kill_everything() {
  for (auto& [id, managed] : processes_) {
    if (!managed->running()) continue;
    (void)kill(*managed);  // it may have ended by itself just now
  }
  for (auto& [id, managed] : processes_) reap(*managed, 5s);
}

}  // namespace ordeal::nemesis
