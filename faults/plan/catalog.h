// Describes every kind of fault in one place. Plans, scripts and generated simulations only schedule these faults.
//
// The parser, the printer and target resolution follow these descriptions. The real and the simulated stage each
// implement one effect per verb that they support.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace ordeal::plan {

enum class Verb : std::uint8_t {
  net_partition,
  net_simplex,
  proc_kill,
  proc_pause,
  proc_restart,
  node_crash,
  node_power_cut,
  net_delay,      // adds latency to links
  net_clog,       // holds all traffic until the fault is healed
  net_reset,      // resets connections when it begins, and at random while it is active
  net_half_open,  // one end forgets its connections
  net_refuse,     // new connections are refused
  net_message,    // delays, drops, duplicates or holds individual messages of one API
  disk_eio,
  disk_short_write,
  disk_full,
  disk_slow,
  disk_stall,      // file operations block until the fault is healed
  disk_fsync_lie,  // fsync reports success without syncing
  disk_bitflip,
  node_amnesia,  // a power failure that also wipes the disk
  clock_jump,
  clock_drift,
  partition_elect,  // an ElectLeaders request
  quorum_voters,    // a voter is added to the metadata quorum, or removed from it
  clients_pause,    // producers stop sending
  topic_set,        // changes topic settings, and restores them when healed
  disk_wipe,        // a node that is down gets an empty disk
  proc_start,       // starts an additional instance of the application
  partition_move,   // reassigns a replica to another node, and back when healed
  net_loss,
  net_duplicate,
  net_reorder,
  net_rate,
  net_corrupt,
  disk_truncate,
  node_rollback,  // a power failure after which the disk is an older copy
  clock_strobe,   // the wall clock alternates between two times
  cpu_limit,
  memory_limit,
  partition_add,   // each topic of the workload gets one more partition
  broker_remove,   // a broker is drained, stopped and unregistered, and added again when healed
  node_upgrade,    // brokers restart with another build, one at a time, and with the first one when healed
  records_delete,  // a DeleteRecords request for the older half of a partition
  tls_rotate,      // the brokers get another certificate
  token_expire,    // the clients' OAuth token is not renewed
  acl_revoke,
  quota_lower,
  command_run,  // the user's own disruption, from --during
  pod_delete,
  pod_evict,
  dns_delay,
  dns_fail,
  app_request,   // refuses or holds the requests of an application
  thread_stall,  // delays single threads of a JVM before they synchronize
};

// What a fault acts on, which decides the form of its targets.
enum class Subject : std::uint8_t {
  cut,       // the links that a partition shape selects
  links,     // from and to, or all links of some nodes
  messages,  // from and to; either may be omitted
  process,   // nodes, which are down or paused while the fault is active
  disk,      // nodes, which may exit because of the fault (also for lack of memory)
  host,      // nodes
  request,   // the controller, which may reject the request; the response is not awaited
  clients,   // every producer
  spare,     // application hosts that have no running instance
  replica,   // the node that hosts a replica of one partition
};

// What a fault needs on real processes. A target, or the machine, may lack it.
enum class Facility : std::uint8_t {
  signals,        // any process can be paused
  firewall,       // the hosts are network namespaces
  brokers,        // the nemesis starts the brokers
  message_proxy,  // connections pass through a proxy
  link_engine,    // packets can be diverted
  volumes,        // each data directory is a file system of its own
  file_calls,     // and its file operations can be intercepted
  clocks,         // processes read the time through a preloaded library
  cgroups,
  admin,     // a program that sends administrative requests
  orders,    // the clients follow a file of commands
  delegate,  // the program that controls the nemesis injects the fault
};

// Where the brokers of a trial run, which decides the facilities that it can have.
enum class Hosting : std::uint8_t {
  local,
  containers,
  external,        // only the clients are in network namespaces
  caller_network,  // the brokers are external, and the clients run in the caller's network
  loopback,        // there are no namespaces, and a proxy injects the faults of links
};
inline constexpr auto kHostingNames =
    std::to_array<std::string_view>({"local", "containers", "external", "caller", "loopback"});

// Returns an empty string if the fault, which needs that facility, is supported.
constexpr std::string_view why_unsupported(Verb verb, Facility facility, Hosting hosting) {
  using enum Facility;
  if (facility == signals || facility == delegate || hosting == Hosting::local) return {};
  if (hosting == Hosting::loopback) {
    if (verb == Verb::net_refuse || (facility == link_engine && verb != Verb::net_delay))
      return "without network namespaces, the proxy sees connections and not packets";
    if (facility == volumes || facility == file_calls) return "without namespaces, no file system can be mounted";
    return facility == cgroups ? "cgroups need privileges" : "";
  }
  if (hosting == Hosting::caller_network) return "the nemesis did not create the network";
  if (facility == firewall || facility == link_engine) return {};
  if (hosting == Hosting::external) return "the brokers are external";
  if (facility == brokers || facility == admin || facility == orders) return {};
  return facility == message_proxy ? "the message proxy cannot intercept container traffic"
                                   : "the container engine owns the disks, clocks and cgroups";
}

// With fewer voters, one lost disk could destroy the metadata.
inline constexpr std::size_t kVotersMin = 3;

struct FaultKind {
  Verb verb;
  std::string_view name;
  Subject subject;
  Facility facility = Facility::brokers;
  std::string_view params;  // names from params.cpp, separated by spaces
  std::string_view needs;   // one of these must be given
  bool corrupts = false;    // can lose or corrupt data that a node had synced; see Plan::loss
  std::string_view verification;
};

inline constexpr auto kFaultKinds = std::to_array<FaultKind>({
    {.verb = Verb::net_partition,
     .name = "net.partition",
     .subject = Subject::cut,
     .facility = Facility::firewall,
     .params = "shape clients listeners purge",
     .verification = "probe packets between all hosts match the plan"},
    {.verb = Verb::net_simplex,
     .name = "net.simplex",
     .subject = Subject::cut,
     .facility = Facility::firewall,
     .params = "direction listeners purge",
     .verification = "probe packets between all hosts match the plan"},
    {.verb = Verb::proc_kill,
     .name = "proc.kill",
     .subject = Subject::process,
     .params = "timeout restart restart_after",
     .verification = "the process has exited"},
    {.verb = Verb::proc_pause,
     .name = "proc.pause",
     .subject = Subject::process,
     .facility = Facility::signals,
     .params = "timeout",
     .verification = "every thread is stopped"},
    {.verb = Verb::proc_restart,
     .name = "proc.restart",
     .subject = Subject::process,
     .params = "timeout restart_after",
     .verification = "the process shut down cleanly"},
    {.verb = Verb::node_crash,
     .name = "node.crash",
     .subject = Subject::process,
     .facility = Facility::file_calls,
     .params = "path call process timeout restart restart_after",
     .verification = "the file system rejects writes and the process has exited"},
    {.verb = Verb::node_power_cut,
     .name = "node.power_cut",
     .subject = Subject::process,
     .facility = Facility::volumes,
     .params = "timeout restart restart_after",
     .verification = "the file system rejects writes and the process has exited"},
    {.verb = Verb::net_delay,
     .name = "net.delay",
     .subject = Subject::links,
     .facility = Facility::link_engine,
     .params = "by jitter listeners",
     .needs = "by jitter",
     .verification = "probe packets arrive late"},
    {.verb = Verb::net_clog,
     .name = "net.clog",
     .subject = Subject::links,
     .facility = Facility::link_engine,
     .params = "listeners",
     .verification = "probe packets arrive only after the heal"},
    {.verb = Verb::net_reset,
     .name = "net.reset",
     .subject = Subject::links,
     .params = "listeners one_in",
     .verification = "connections were terminated"},
    {.verb = Verb::net_half_open,
     .name = "net.half_open",
     .subject = Subject::links,
     .params = "listeners",
     .verification = "connections were terminated"},
    {.verb = Verb::net_refuse,
     .name = "net.refuse",
     .subject = Subject::host,
     .params = "listeners",
     .verification = "a connection attempt is refused"},
    {.verb = Verb::net_message,
     .name = "net.message",
     .subject = Subject::messages,
     .facility = Facility::message_proxy,
     .params = "by api reply action skip count",
     .verification = "a matching message was intercepted"},
    {.verb = Verb::disk_eio,
     .name = "disk.eio",
     .subject = Subject::disk,
     .facility = Facility::file_calls,
     .params = "op path skip count error timeout restart restart_after",
     .verification = "a file operation was affected"},
    {.verb = Verb::disk_short_write,
     .name = "disk.short_write",
     .subject = Subject::disk,
     .facility = Facility::file_calls,
     .params = "path skip count error timeout restart restart_after",
     .verification = "a file operation was affected"},
    {.verb = Verb::disk_full,
     .name = "disk.full",
     .subject = Subject::disk,
     .facility = Facility::file_calls,
     .params = "room timeout restart restart_after",
     .verification = "a file operation was affected"},
    {.verb = Verb::disk_slow,
     .name = "disk.slow",
     .subject = Subject::disk,
     .facility = Facility::file_calls,
     .params = "by op path skip count timeout restart restart_after",
     .needs = "by",
     .verification = "a file operation was affected"},
    {.verb = Verb::disk_stall,
     .name = "disk.stall",
     .subject = Subject::disk,
     .facility = Facility::file_calls,
     .params = "op path skip count timeout restart restart_after",
     .verification = "a file operation was affected"},
    {.verb = Verb::disk_fsync_lie,
     .name = "disk.fsync_lie",
     .subject = Subject::disk,
     .facility = Facility::file_calls,
     .params = "path skip count timeout restart restart_after",
     .corrupts = true,
     .verification = "a file operation was affected"},
    {.verb = Verb::disk_bitflip,
     .name = "disk.bitflip",
     .subject = Subject::disk,
     .facility = Facility::volumes,
     .params = "path skip count transient at byte bit timeout restart restart_after",
     .corrupts = true,
     .verification = "the changed byte is read back"},
    {.verb = Verb::node_amnesia,
     .name = "node.amnesia",
     .subject = Subject::process,
     .facility = Facility::volumes,
     .params = "timeout restart restart_after",
     .corrupts = true,
     .verification = "the data directory is empty"},
    {.verb = Verb::clock_jump,
     .name = "clock.jump",
     .subject = Subject::host,
     .facility = Facility::clocks,
     .params = "offset",
     .needs = "offset",
     .verification = "the process has read the changed clock"},
    {.verb = Verb::clock_drift,
     .name = "clock.drift",
     .subject = Subject::host,
     .facility = Facility::clocks,
     .params = "ppm timers",
     .needs = "ppm",
     .verification = "the process has read the changed clock"},
    {.verb = Verb::partition_elect,
     .name = "partition.elect",
     .subject = Subject::request,
     .facility = Facility::admin,
     .params = "unclean",
     .verification = "the controller elected a leader"},
    {.verb = Verb::quorum_voters,
     .name = "quorum.voters",
     .subject = Subject::request,
     .facility = Facility::admin,
     .params = "change",
     .verification = "DescribeQuorum shows the change"},
    {.verb = Verb::clients_pause,
     .name = "clients.pause",
     .subject = Subject::clients,
     .facility = Facility::orders,
     .verification = "the number of records sent stays constant"},
    {.verb = Verb::topic_set,
     .name = "topic.set",
     .subject = Subject::request,
     .facility = Facility::admin,
     .params = "topic set",
     .needs = "set",
     .verification = "the settings are read back"},
    {.verb = Verb::disk_wipe,
     .name = "disk.wipe",
     .subject = Subject::host,
     .facility = Facility::volumes,
     .corrupts = true,
     .verification = "the data directory is empty"},
    {.verb = Verb::proc_start,
     .name = "proc.start",
     .subject = Subject::spare,
     .params = "timeout",
     .verification = "a new process is running"},
    {.verb = Verb::partition_move,
     .name = "partition.move",
     .subject = Subject::replica,
     .facility = Facility::admin,
     .params = "back timeout",
     .verification = "the controller accepted the request"},
    {.verb = Verb::net_loss,
     .name = "net.loss",
     .subject = Subject::links,
     .facility = Facility::link_engine,
     .params = "percent listeners",
     .needs = "percent",
     .verification = "probe packets are lost"},
    {.verb = Verb::net_duplicate,
     .name = "net.duplicate",
     .subject = Subject::links,
     .facility = Facility::link_engine,
     .params = "percent listeners",
     .needs = "percent",
     .verification = "probe packets arrive twice"},
    {.verb = Verb::net_reorder,
     .name = "net.reorder",
     .subject = Subject::links,
     .facility = Facility::link_engine,
     .params = "percent by listeners",
     .needs = "percent",
     .verification = "probe packets arrive out of order"},
    {.verb = Verb::net_rate,
     .name = "net.rate",
     .subject = Subject::links,
     .facility = Facility::link_engine,
     .params = "bytes_per_s listeners",
     .needs = "bytes_per_s",
     .verification = "probe packets arrive no faster than the rate"},
    {.verb = Verb::net_corrupt,
     .name = "net.corrupt",
     .subject = Subject::links,
     .facility = Facility::link_engine,
     .params = "percent checksum listeners",
     .needs = "percent",
     .verification = "probe packets arrive changed, or fail their checksum"},
    {.verb = Verb::disk_truncate,
     .name = "disk.truncate",
     .subject = Subject::disk,
     .facility = Facility::volumes,
     .params = "path bytes timeout restart restart_after",
     .corrupts = true,
     .verification = "the file is shorter"},
    {.verb = Verb::node_rollback,
     .name = "node.rollback",
     .subject = Subject::process,
     .facility = Facility::volumes,
     .params = "by timeout restart restart_after",
     .corrupts = true,
     .verification = "the data directory has the size of the copy"},
    {.verb = Verb::clock_strobe,
     .name = "clock.strobe",
     .subject = Subject::host,
     .facility = Facility::clocks,
     .params = "offset period",
     .needs = "offset",
     .verification = "the process has read the changed clock"},
    {.verb = Verb::cpu_limit,
     .name = "cpu.limit",
     .subject = Subject::host,
     .facility = Facility::cgroups,
     .params = "percent",
     .verification = "the kernel has throttled the process"},
    {.verb = Verb::memory_limit,
     .name = "memory.limit",
     .subject = Subject::disk,
     .facility = Facility::cgroups,
     .params = "room timeout restart restart_after",
     .verification = "the process has reached the limit"},
    {.verb = Verb::partition_add,
     .name = "partition.add",
     .subject = Subject::request,
     .facility = Facility::admin,
     .verification = "the metadata shows the new partitions"},
    {.verb = Verb::broker_remove,
     .name = "broker.remove",
     .subject = Subject::process,
     .facility = Facility::admin,
     .params = "timeout restart restart_after",
     .verification = "the broker has no replicas, has exited and is unregistered"},
    {.verb = Verb::node_upgrade,
     .name = "node.upgrade",
     .subject = Subject::host,
     .params = "back timeout",
     .verification = "a process with the other build's command line accepts connections"},
    {.verb = Verb::records_delete,
     .name = "records.delete",
     .subject = Subject::request,
     .facility = Facility::admin,
     .verification = "the leader's log start offset has advanced"},
    {.verb = Verb::tls_rotate,
     .name = "tls.rotate",
     .subject = Subject::request,
     .facility = Facility::delegate,
     .verification = "every reachable broker presents the other certificate"},
    {.verb = Verb::token_expire,
     .name = "token.expire",
     .subject = Subject::request,
     .facility = Facility::delegate,
     .verification = "every reachable broker rejects the token"},
    {.verb = Verb::acl_revoke,
     .name = "acl.revoke",
     .subject = Subject::request,
     .facility = Facility::delegate,
     .params = "operation",
     .verification = "every reachable broker denies a request of the clients' user"},
    {.verb = Verb::quota_lower,
     .name = "quota.lower",
     .subject = Subject::request,
     .facility = Facility::delegate,
     .params = "bytes_per_s",
     .needs = "bytes_per_s",
     .verification = "a broker throttles the clients' user"},
    {.verb = Verb::command_run,
     .name = "command.run",
     .subject = Subject::request,
     .facility = Facility::delegate,
     .verification = "the command exited with 0, and a leader, an ISR or a broker's availability changed"},
    {.verb = Verb::pod_delete,
     .name = "pod.delete",
     .subject = Subject::process,
     .facility = Facility::delegate,
     .verification = "the pod's container has exited"},
    {.verb = Verb::pod_evict,
     .name = "pod.evict",
     .subject = Subject::process,
     .facility = Facility::delegate,
     .verification = "the pod's container has exited"},
    {.verb = Verb::dns_delay,
     .name = "dns.delay",
     .subject = Subject::host,
     .facility = Facility::delegate,
     .params = "by",
     .needs = "by",
     .verification = "the response to a probe query is held back"},
    {.verb = Verb::dns_fail,
     .name = "dns.fail",
     .subject = Subject::host,
     .facility = Facility::delegate,
     .verification = "a probe query fails"},
    {.verb = Verb::app_request,
     .name = "app.request",
     .subject = Subject::host,
     .facility = Facility::delegate,
     .params = "api topic outcome reply count timeout",
     .needs = "outcome",
     .verification = "a matching request was intercepted"},
    {.verb = Verb::thread_stall,
     .name = "thread.stall",
     .subject = Subject::host,
     .facility = Facility::delegate,
     .params = "by one_in",
     .verification = "a thread has stalled"},
});

const FaultKind& kind_of(Verb verb);
std::optional<Verb> parse_verb(std::string_view name);
std::vector<Verb> supported_verbs(Hosting hosting);

inline std::string_view verb_name(Verb verb) { return kind_of(verb).name; }
inline Subject subject_of(Verb verb) { return kind_of(verb).subject; }
inline bool is_network(Verb verb) { return subject_of(verb) == Subject::cut; }
inline bool is_request(Verb verb) { return subject_of(verb) == Subject::request; }
inline bool is_link_fault(Verb verb) {
  return subject_of(verb) == Subject::links || subject_of(verb) == Subject::messages;
}

}  // namespace ordeal::plan
