// After the faults: what a healed cluster owes, each under its own name, within bounds of simulated time.
//
//   NotServing       a node that was started does not serve
//   NoLeader         a partition with a replica that may lead has no leader
//   NotWhole         an ISR does not fill up again although nothing new is written, or although the replica that it
//                    lacks keeps up with what is written
//   HalfMoved        a move does not end although all are in sync, or a node keeps a replica that has left it
//   AlterPartitionStuck  a leader's proposed ISR is never answered
//   NoProgress       writes to a whole cluster are not answered
//   ClientsStuck     the clients' tasks do not end
//   AuditStuck       a reader does not come to the end of the log
//
// Each holds only as far as the world's settings let it: a partition whose last replica may have lost data uncleanly
// waits for somebody who decides, and a follower that may fetch a few bytes at a time fills up once the writers rest.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "simulator/trial/sim_cluster.h"

namespace ordeal::sim {

struct LivenessBounds {
  Duration with_writers = 15s;  // for a whole cluster while clients write; no violation in itself when it does not come
  Duration kept_up = 10s;       // of that: for a replica that keeps up to be in its ISR
  Duration leaders = 45s;       // from the heal
  Duration whole = 60s;         // from the moment the writers rest
  Duration progress = 20s;
  Duration between_faults = 6s;  // beyond a request timeout
  Duration failing_request = 60s;  // for which a probe waits to send it again
  Duration core = 30s;
  Duration core_after_sessions = 15s;  // added to the broker session timeout, where that gives a later bound
};

// What is missing, with the name of what is violated by it; none: nothing.
std::optional<Violation> missing_leader(SimCluster& cluster);
std::optional<Violation> missing_member(SimCluster& cluster);
std::optional<Violation> hanging_transaction(SimCluster& cluster, const std::function<bool(const std::string&)>& in_topic);

// A replica that is far behind on a slow link is on its way, not stuck: while one of them grows the bound may begin
// anew, up to ten times. Meaningful while nothing new is written.
enum class Patience { once, while_replicas_grow };

// Runs the world until `missing` finds nothing, at most for `bound`; then what it still finds.
std::optional<Violation> await_none(SimCluster& cluster, Duration bound,
                                    const std::function<std::optional<Violation>()>& missing,
                                    Patience patience = Patience::once);

// Replicas that keep up with their leader and stay outside its ISR all the same (KAFKA-4485). To keep up is to hold all
// that the leader had a moment ago: under steady writes nobody ever holds all that it has.
class ShutOut {
 public:
  explicit ShutOut(SimCluster& cluster) : cluster_(cluster) {}
  void look();  // often, and only after the heal
  std::optional<Violation> for_longer_than(Duration bound) const;

 private:
  struct Partition {
    LeaderEpoch epoch = kNoEpoch;
    std::deque<std::pair<Instant, Offset>> ends;  // of the leader's log: from a moment ago until now
    std::map<NodeId, Instant> since;              // when each began to keep up
  };
  void look_at(const TopicPartition& at, const meta::PartitionImage& partition);

  SimCluster& cluster_;
  std::map<TopicPartition, Partition> seen_;
};

// Of the nodes that serve: every partition that one of them may lead has a leader, and there is a controller.
std::optional<Violation> missing_in_core(SimCluster& cluster);

}  // namespace ordeal::sim
