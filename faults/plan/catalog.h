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
};

// What a fault acts on, which decides the form of its targets.
enum class Subject : std::uint8_t {
  cut,       // the links that a partition shape selects
  links,     // from and to, or all links of some nodes
  messages,  // from and to; either may be omitted
  process,   // nodes, which are down or paused while the fault is active
  disk,      // nodes, which may exit because of the fault
  host,      // nodes
  request,   // the controller, which may reject the request; the response is not awaited
  clients,   // every producer
  spare,     // application hosts that have no running instance
  replica,   // the node that hosts a replica of one partition
};

struct FaultKind {
  Verb verb;
  std::string_view name;
  Subject subject;
  std::string_view params;    // names from params.cpp, separated by spaces
  std::string_view needs;     // one of these must be given
  bool corrupts = false;      // can lose or corrupt data that a node had synced; see Plan::loss
  std::string_view not_real;  // why only simulations support it; empty if real processes do too
  std::string_view verification;
};

inline constexpr std::string_view kNoLinkFaults = "real links can only be partitioned or reset";
inline constexpr std::string_view kNoDiskFaults = "disk faults are not implemented for real disks";
inline constexpr std::string_view kNoPowerCut = "a real process can be killed, but its machine and page cache cannot";
inline constexpr std::string_view kOneClock = "all real processes share the machine's clock";
inline constexpr std::string_view kNoRequests = "on real processes, only the steps of a scenario's script can do this";

inline constexpr auto kFaultKinds = std::to_array<FaultKind>({
    {.verb = Verb::net_partition,
     .name = "net.partition",
     .subject = Subject::cut,
     .params = "shape clients listeners purge",
     .verification = "probe packets between all hosts match the plan"},
    {.verb = Verb::net_simplex,
     .name = "net.simplex",
     .subject = Subject::cut,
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
     .params = "path call process timeout restart restart_after",
     .not_real = kNoPowerCut,
     .verification = "the node is down"},
    {.verb = Verb::node_power_cut,
     .name = "node.power_cut",
     .subject = Subject::process,
     .params = "timeout restart restart_after",
     .not_real = kNoPowerCut,
     .verification = "the node is down"},
    {.verb = Verb::net_delay,
     .name = "net.delay",
     .subject = Subject::links,
     .params = "by jitter",
     .needs = "by jitter",
     .not_real = kNoLinkFaults,
     .verification = "the simulated links are reconfigured"},
    {.verb = Verb::net_clog,
     .name = "net.clog",
     .subject = Subject::links,
     .not_real = kNoLinkFaults,
     .verification = "the simulated links are reconfigured"},
    {.verb = Verb::net_reset,
     .name = "net.reset",
     .subject = Subject::links,
     .params = "listeners one_in",
     .verification = "connections were terminated"},
    {.verb = Verb::net_half_open,
     .name = "net.half_open",
     .subject = Subject::links,
     .params = "listeners",
     .not_real = kNoLinkFaults,
     .verification = "connections were terminated"},
    {.verb = Verb::net_refuse,
     .name = "net.refuse",
     .subject = Subject::host,
     .params = "listeners",
     .not_real = kNoLinkFaults,
     .verification = "the ports are closed"},
    {.verb = Verb::net_message,
     .name = "net.message",
     .subject = Subject::messages,
     .params = "by api reply action skip count",
     .verification = "a matching message was intercepted"},
    {.verb = Verb::disk_eio,
     .name = "disk.eio",
     .subject = Subject::disk,
     .params = "op path skip count error timeout restart restart_after",
     .not_real = kNoDiskFaults,
     .verification = "the number of file operations affected"},
    {.verb = Verb::disk_short_write,
     .name = "disk.short_write",
     .subject = Subject::disk,
     .params = "path skip count error timeout restart restart_after",
     .not_real = kNoDiskFaults,
     .verification = "the number of file operations affected"},
    {.verb = Verb::disk_full,
     .name = "disk.full",
     .subject = Subject::disk,
     .params = "room timeout restart restart_after",
     .not_real = kNoDiskFaults,
     .verification = "the disk's capacity is limited"},
    {.verb = Verb::disk_slow,
     .name = "disk.slow",
     .subject = Subject::disk,
     .params = "by op path skip count timeout restart restart_after",
     .needs = "by",
     .not_real = kNoDiskFaults,
     .verification = "the number of file operations affected"},
    {.verb = Verb::disk_stall,
     .name = "disk.stall",
     .subject = Subject::disk,
     .params = "op path skip count timeout restart restart_after",
     .not_real = kNoDiskFaults,
     .verification = "the number of file operations affected"},
    {.verb = Verb::disk_fsync_lie,
     .name = "disk.fsync_lie",
     .subject = Subject::disk,
     .params = "path skip count timeout restart restart_after",
     .corrupts = true,
     .not_real = kNoDiskFaults,
     .verification = "the number of file operations affected"},
    {.verb = Verb::disk_bitflip,
     .name = "disk.bitflip",
     .subject = Subject::disk,
     .params = "path skip count transient at byte bit timeout restart restart_after",
     .corrupts = true,
     .not_real = kNoDiskFaults,
     .verification = "the file, byte and bit that changed"},
    {.verb = Verb::node_amnesia,
     .name = "node.amnesia",
     .subject = Subject::process,
     .params = "timeout restart restart_after",
     .corrupts = true,
     .not_real = kNoPowerCut,
     .verification = "the node is down"},
    {.verb = Verb::clock_jump,
     .name = "clock.jump",
     .subject = Subject::host,
     .params = "offset",
     .needs = "offset",
     .not_real = kOneClock,
     .verification = "the clock's offset and drift"},
    {.verb = Verb::clock_drift,
     .name = "clock.drift",
     .subject = Subject::host,
     .params = "ppm timers",
     .needs = "ppm",
     .not_real = kOneClock,
     .verification = "the clock's offset and drift"},
    {.verb = Verb::partition_elect,
     .name = "partition.elect",
     .subject = Subject::request,
     .params = "unclean",
     .not_real = kNoRequests,
     .verification = "the request was sent"},
    {.verb = Verb::quorum_voters,
     .name = "quorum.voters",
     .subject = Subject::request,
     .params = "change",
     .not_real = kNoRequests,
     .verification = "the request was sent"},
    {.verb = Verb::clients_pause,
     .name = "clients.pause",
     .subject = Subject::clients,
     .not_real = kNoRequests,
     .verification = "the producers were instructed to pause"},
    {.verb = Verb::topic_set,
     .name = "topic.set",
     .subject = Subject::request,
     .params = "topic set",
     .needs = "set",
     .not_real = kNoRequests,
     .verification = "the request was sent"},
    {.verb = Verb::disk_wipe,
     .name = "disk.wipe",
     .subject = Subject::host,
     .corrupts = true,
     .not_real = kNoDiskFaults,
     .verification = "the node was down when its disk was wiped"},
    {.verb = Verb::proc_start,
     .name = "proc.start",
     .subject = Subject::spare,
     .params = "timeout",
     .verification = "a new process is running"},
    {.verb = Verb::partition_move,
     .name = "partition.move",
     .subject = Subject::replica,
     .params = "back timeout",
     .verification = "the controller accepted the request (in a simulation: the request was sent)"},
});

const FaultKind& kind_of(Verb verb);
std::optional<Verb> parse_verb(std::string_view name);
std::vector<Verb> real_verbs();  // the faults that can be injected into real processes

inline std::string_view verb_name(Verb verb) { return kind_of(verb).name; }
inline Subject subject_of(Verb verb) { return kind_of(verb).subject; }
inline bool is_network(Verb verb) { return subject_of(verb) == Subject::cut; }
inline bool is_request(Verb verb) { return subject_of(verb) == Subject::request; }
inline bool is_link_fault(Verb verb) {
  return subject_of(verb) == Subject::links || subject_of(verb) == Subject::messages;
}

}  // namespace ordeal::plan
