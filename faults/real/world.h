// The real world under test: hosts on the switch, processes in them, and what is known about both.
//
// Facts about processes are written to the journal when they happen, whoever caused them: an exit that nobody asked
// for is `expected:false`, and is what a broker's crash looks like to the checker.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "faults/plan/roles.h"
#include "faults/real/equipment.h"
#include "faults/real/firewall.h"
#include "faults/real/ipv6_alias.h"
#include "faults/real/journal.h"
#include "faults/real/loop.h"
#include "faults/real/loopback/network.h"
#include "faults/real/messages/message_faults.h"
#include "faults/real/prober.h"
#include "faults/real/process.h"
#include "faults/real/switch.h"
#include "faults/real/relay.h"

namespace ordeal::nemesis {

// A process under a name that outlives its incarnations.
struct Managed {
  std::string id;
  std::string host;
  bool node = false;  // a broker; else a client
  bool app = false;         // an instance of a user's program
  bool spare = false;       // ... that runs only while a fault says so
  bool service = false;     // what a user's program depends on, such as its database
  bool supervised = false;  // started again when it ends by itself
  SpawnSpec spec;
  std::vector<std::string> other_argv;  // node.upgrade swaps it with spec.argv
  bool launcher = false;   // its program is started by another one's daemon, in the host's namespace (residents.h)
  std::uint16_t port = 0;  // accepts connections when it serves; 0: serves as soon as it runs
  Duration ready_timeout = 30s;
  std::set<int> clean_codes{0};    // exit codes of an orderly stop (a JVM that got SIGTERM leaves with 143)
  std::string startup_failure;     // what it logs if it fails to start although its port is open
  std::optional<Process> process;  // the last incarnation, running or not
  int incarnation = 0;
  Instant started;
  std::int64_t log_start = 0;   // the size of its log at that time
  bool startup_was_hit = false;  // this incarnation has exited for that reason (startup.h)
  bool expecting_exit = false;
  bool killed_late = false;  // this incarnation ignored a request to exit
  int harmful_faults = 0;    // active faults of its disk or memory; while there are any, it may exit and stays down
  bool harmed = false;       // such a fault has hit this incarnation, so it may exit, and is then started again
  bool paused = false;
  bool serving = false;  // this incarnation's port was seen open
  std::vector<std::function<void(const ExitStatus&)>> exit_waiters;

  bool is_server() const { return node || service; }
  bool running() const { return process && process->running(); }
  Process& current() { return process.value(); }
  std::vector<pid_t> pids() const { return process ? process->acting() : std::vector<pid_t>(); }
  bool stopped_cleanly(const ExitStatus& status) const {
    return app || service || (status.signal == 0 && clean_codes.contains(status.code));  // a user's program may use any code
  }
};

nlohmann::json exit_fields(const ExitStatus& status);  // of replies and events

class World {
 public:
  World(Loop& loop, Journal& journal) : loop_(loop), journal_(journal) {}

  // Builds the network. Ids of nodes are n1, n2, ..., of clients c1, c2, ...; each comes with its address.
  // Leaves the caller's network namespace for one that holds the switch.
  using Hosts = std::vector<HostSpec>;
  // Nodes that stand for a broker elsewhere lead there: all or none of them.
  // Clients that stand for something are services of a user's program. `aliases`: addresses that clients may dial in
  // place of others.
  Status build(const Hosts& nodes, const Hosts& clients, TcpProfile profile, std::map<Place, Place> aliases = {});
  Status add_ipv6_aliases(const std::vector<Ipv6Alias>& aliases);  // right after build()
  // Right after build(), for trials with faults on single messages. `controllers`: what their listener speaks.
  Status carry_messages(sim::Protocol controllers, Proxied proxied);
  // Instead of build() and carry_messages(), where there are no namespaces.
  Status build_on_loopback(const Hosts& nodes, const Hosts& clients, const LoopbackSetup& setup);
  const LoopbackNetwork* loopback() const { return loopback_; }  // nullptr unless that was called
  // No network of ours: clients run in the caller's, the brokers are somebody else's.
  Status stay_outside(const Hosts& clients);
  bool built() const { return built_; }
  bool owns_network() const { return firewall_ != nullptr; }  // otherwise firewall() is not there
  std::string_view whose() const;                             // for refusals: the world that cannot do something
  bool owns_brokers() const { return !brokers_elsewhere_; }   // otherwise only links of clients are ours
  bool in_containers() const;                                 // brokers live in namespaces of somebody else's
  plan::Hosting hosting() const;
  Status can_do(const plan::Plan& plan) const;  // or why it is refused
  // As plan::why_not_converged; without `quorum` nobody is expected to tell who the controller is.
  std::string why_not_whole() const;
  bool quorum = true;
  std::vector<std::string> mover;  // the program that asks for moves, but for its last word; empty: none
  std::set<plan::Verb> delegated;  // the controlling program injects these, as far as they affect brokers
  std::set<plan::Verb> permitted;  // faults of the trial's own topics and clients that an external cluster may get
  bool delegates(plan::Verb verb, const plan::Resolution& targets) const;
  // Whether a delegated fault also needs the nemesis, for the clients' links or for a broker's disk or clock.
  bool has_part_in(const plan::Step& step, const plan::Resolution& targets) const;
  Status redirect_relay(const std::string& host, const std::string& address, std::uint16_t port);
  std::map<std::string, std::int32_t> partitions;  // by topic: the count that partition.add may reach
  const Switch& network() const { return network_; }
  LinkFilter& firewall() { return *firewall_; }
  const LinkFilter& firewall() const { return *firewall_; }
  MessageFaults* messages() { return messages_.get(); }  // nullptr unless carry_messages() was called
  std::function<void(const nlohmann::json&)> on_message;  // what that tells
  std::function<bool(const Managed&)> has_fault_hit_startup = [](const Managed&) { return false; };
  // Probes every link against the cuts that are in force.
  ProbeReport probe(Duration patience = 500ms);

  // Runs a program to its end in a host's network, and kills it after `timeout`.
  struct Ran {
    ExitStatus status;
    std::string output;
    std::string errors;
    bool timed_out = false;
  };
  Status run(SpawnSpec spec, const std::string& host, const std::string& input, Duration timeout,
             std::function<void(const Ran&)> done);

  Result<Managed*> add(Managed managed);  // Errc::already_exists while the old one of that id runs
  Status start(Managed& managed);         // the first or the next incarnation
  Status start_serving(Managed& managed);  // likewise; an event tells when it serves
  void start_again_later(const Managed& managed);  // if it is supervised, or a fault has affected it
  Status kill(Managed& managed);
  // Calls back once the port accepts a connection from the harness's host, the process ends, or the time is over.
  void when_serving(Managed& managed, Duration timeout, std::function<void(Result<Duration>)> done);
  void when_exited(Managed& managed, std::function<void(const ExitStatus&)> done);
  Status signal(Managed& managed, int number);     // a request to exit; what a launcher has not started yet gets it later
  // Requests an exit with that signal, and sends SIGKILL if the process still runs after the timeout.
  Status stop(Managed& managed, int number, Duration timeout);
  bool reap(Managed& managed, Duration patience);  // blocks at most that long; true when it has ended
  void set_supervised(Managed& managed, bool supervised);
  void set_paused(Managed& managed, bool paused);
  Managed* find(const std::string& id);
  std::vector<Managed*> on_host(const std::string& host);
  std::map<std::string, std::unique_ptr<Managed>>& processes() { return processes_; }
  void kill_everything();

  plan::WorldView view;
  Equipment equipment;

 private:
  struct PortWait;
  bool has(plan::Facility facility) const;
  void add_to_view(const Hosts& nodes, const Hosts& clients);
  Status watch_proxy(Result<std::unique_ptr<MessageFaults>> started);
  Result<Process> spawn_on(const Host& host, const SpawnSpec& spec, int netns);
  void ended(Managed& managed);
  void update_view(const Managed& managed);
  void poll_port(const std::shared_ptr<PortWait>& wait);
  Status start_relay(std::optional<Relay>& relay);
  Status lead_outside(std::map<Place, Place> moved);

  Loop& loop_;
  Journal& journal_;
  bool built_ = false;
  bool brokers_elsewhere_ = false;
  Fd outside_;  // where launchers run: the namespace we were started in
  Switch network_;
  std::unique_ptr<LinkFilter> firewall_;
  LoopbackNetwork* loopback_ = nullptr;  // the firewall, if it is one
  std::unique_ptr<Prober> prober_;
  std::optional<Relay> relay_;
  std::optional<Relay> ipv6_relay_;
  std::vector<NftTable> translations_;  // of clients and the harness's host
  std::unique_ptr<MessageFaults> messages_;
  std::map<std::string, std::unique_ptr<Managed>> processes_;
};

}  // namespace ordeal::nemesis
