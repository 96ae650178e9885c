// Manoeuvres of worlds in which bugs of producers, transactions, groups or clients are looked for: what the literature
// and the trackers of such brokers know to be dangerous. Mostly something old arrives when the next round has begun.
//
// Legal for a correct broker like any mix. Only a focus, given or generated, adds them.
#include "simulator/search/settings.h"

namespace ordeal::sim {
namespace {

constexpr std::string_view kLateEnds = R"yaml(
    - name: late end of a transaction
      weight: 4
      steps:
        - {id: late, do: net.message, on: {from: client}, params: {api: EndTxn, action: hold}, hold: {uniform: [1s, 6s]}}
    - name: late end across a change of coordinators
      weight: 1
      steps:
        - {id: late, do: net.message, on: {from: client}, params: {api: EndTxn, action: hold}, hold: {uniform: [2s, 6s]}}
        - {id: out, when: {after: late, phase: begin, delay: {uniform: [0s, 500ms]}}, do: proc.pause, on: txn_coordinator, hold: {uniform: [500ms, 4s]}}
)yaml";

constexpr std::string_view kLateMarkers = R"yaml(
    - name: late markers of a deposed coordinator
      weight: 4
      steps:
        - {id: late, do: net.message, on: {from: txn_coordinator}, params: {api: WriteTxnMarkers, action: hold, count: 2}, hold: {uniform: [3s, 8s]}}
        - {id: out, when: {after: late, phase: begin, delay: {uniform: [100ms, 1s]}}, do: net.partition, on: from(late), params: {shape: isolate, listeners: [control]}, until: {event: partition.leader, timeout: 8s}}
    - name: a marker that is asked for twice
      weight: 3
      steps:
        - {id: late, do: net.message, on: {from: txn_coordinator}, params: {api: WriteTxnMarkers, action: hold}, hold: {uniform: [10s, 14s]}}
    - name: an unanswered marker
      weight: 2
      steps:
        - {id: mute, do: net.message, on: {to: txn_coordinator}, params: {api: WriteTxnMarkers, reply: true, action: drop, count: 2}, hold: {uniform: [1s, 4s]}}
        - {id: out, when: {after: mute, phase: begin, delay: {uniform: [0s, 2s]}}, do: proc.kill, on: txn_coordinator, hold: {uniform: [500ms, 2s]}}
)yaml";

constexpr std::string_view kLateRecords = R"yaml(
    - name: records that come when their producer has given them up
      weight: 4
      steps:
        - {id: late, do: net.message, on: {from: client}, params: {api: Produce, action: hold, count: 30}, hold: {uniform: [2s, 7s]}}
    - name: a late word on a transaction
      weight: 4
      steps:
        - {id: word, do: net.message, on: {from: txn_coordinator, to: all - txn_coordinator}, params: {api: AddPartitionsToTxn, reply: true, action: delay, by: 900ms, count: 8}, hold: {uniform: [3s, 8s]}}
        - {id: late, when: {after: word, phase: begin}, do: net.message, on: {from: client}, params: {api: Produce, action: delay, by: 1200ms, count: 8}, hold: {uniform: [3s, 8s]}}
)yaml";

constexpr std::string_view kLostBatches = R"yaml(
    - name: a lost batch
      weight: 4
      steps:
        - {id: lost, do: net.message, on: {from: client}, params: {api: Produce, action: drop, count: 1}, hold: {uniform: [200ms, 2s]}}
    - name: a deaf leader
      weight: 3
      steps:
        - {id: deaf, do: net.message, on: {from: clients, to: leader}, params: {api: Produce, action: drop, count: 1000}, hold: {uniform: [1s, 5s]}}
    - name: lost answers
      weight: 3
      steps:
        - {id: mute, do: net.message, on: {from: leader, to: clients}, params: {api: Produce, reply: true, action: drop, count: 5}, hold: {uniform: [200ms, 2s]}}
)yaml";

constexpr std::string_view kEmptiedLogs = R"yaml(
    - name: a lost batch in an emptied log
      weight: 4
      steps:
        - {id: rest, do: clients.pause, hold: {uniform: [3s, 6s]}}
        - {id: old, when: {after: rest, phase: begin, delay: {uniform: [0s, 300ms]}}, do: topic.set, params: {set: {retention.ms: 1}}, hold: {uniform: [1500ms, 2500ms]}}
        - {id: lost, when: {after: old}, do: net.message, on: {from: clients}, params: {api: Produce, action: drop, count: 1}, hold: {uniform: [3s, 5s]}}
)yaml";

constexpr std::string_view kTooFew = R"yaml(
    - name: too few replicas for a while
      weight: 4
      steps:
        - {id: alone, do: net.partition, on: leader, params: {shape: isolate, listeners: [replication]}, hold: {uniform: [1s, 6s]}}
    - name: a follower is missed
      weight: 2
      steps:
        - {id: down, do: proc.kill, on: follower, hold: {uniform: [1s, 5s]}}
)yaml";

constexpr std::string_view kLonelyCoordinator = R"yaml(
    - name: a coordinator that nobody copies from dies
      weight: 4
      steps:
        - {id: alone, do: net.partition, on: group_coordinator, params: {shape: isolate, listeners: [replication]}, hold: {uniform: [600ms, 3s]}}
        - {id: out, when: {after: alone, phase: begin, delay: {uniform: [200ms, 2s]}}, do: proc.kill, on: same(alone), hold: {uniform: [1s, 4s]}}
    - name: coordinators in quick succession
      weight: 2
      steps:
        - {id: out, do: proc.kill, on: group_coordinator, hold: {uniform: [500ms, 3s]}}
        - {id: next, when: {after: out, delay: {uniform: [0s, 2s]}}, do: proc.kill, on: group_coordinator, hold: {uniform: [500ms, 3s]}}
)yaml";

constexpr std::string_view kSilentMember = R"yaml(
    - name: a member that was given up comes back
      weight: 4
      steps:
        - {id: silent, do: net.partition, on: {from: client, to: all}, params: {shape: client-broker}, hold: {uniform: [2s, 9s]}}
    - name: a member comes back to another coordinator
      weight: 3
      steps:
        - {id: silent, do: net.partition, on: {from: client, to: all}, params: {shape: client-broker}, hold: {uniform: [4s, 10s]}}
        - {id: out, when: {after: silent, phase: begin, delay: {uniform: [1s, 4s]}}, do: proc.kill, on: group_coordinator, hold: {uniform: [500ms, 3s]}}
    - name: late commits of a member that was given up
      weight: 4
      steps:
        - {id: late, do: net.message, on: {from: client, to: group_coordinator}, params: {api: OffsetCommit, action: hold, count: 3}, hold: {uniform: [3s, 9s]}}
        - {id: txn, when: {after: late, phase: begin}, do: net.message, on: {from: from(late), to: group_coordinator}, params: {api: TxnOffsetCommit, action: hold, count: 3}, hold: {uniform: [3s, 9s]}}
        - {id: silent, when: {after: late, phase: begin, delay: {uniform: [0s, 500ms]}}, do: net.message, on: {from: from(late), to: group_coordinator}, params: {api: Heartbeat, action: drop, count: 50}, hold: {uniform: [2s, 6s]}}
)yaml";

// A round ends while a request of the one before is still on its way.
constexpr std::string_view kLateCommits = R"yaml(
    - name: a commit comes when its member is in the next round
      weight: 6
      steps:
        - {id: late, do: net.message, on: {from: client, to: group_coordinator}, params: {api: OffsetCommit, action: hold}, hold: {uniform: [4s, 8s]}}
        - {id: silent, when: {after: late, phase: begin}, do: net.partition, on: {from: client, to: all}, params: {shape: client-broker}, hold: {uniform: [2s, 4s]}}
    - name: a member hangs in a round
      weight: 6
      steps:
        - {id: mute, do: net.message, on: {from: client, to: group_coordinator}, params: {api: SyncGroup, action: drop, count: 50}, hold: {uniform: [5s, 12s]}}
        - {id: silent, when: {after: mute, phase: begin}, do: net.partition, on: {from: client, to: all}, params: {shape: client-broker}, hold: {uniform: [2s, 4s]}}
)yaml";

constexpr std::string_view kStaleHeir = R"yaml(
    - name: a stale replica is elected
      weight: 4
      steps:
        - {id: alone, do: net.partition, on: leader, params: {shape: isolate, listeners: [replication]}, hold: {uniform: [2s, 5s]}}
        - {id: out, when: {after: alone, phase: begin, delay: {uniform: [1s, 4s]}}, do: proc.kill, on: same(alone), hold: {uniform: [1s, 4s]}}
)yaml";

constexpr FaultClass kRounds[] = {
    {"late ends", 3, "C", kLateEnds},         {"late markers", 3, "CD", kLateMarkers},
    {"late records", 3, "CG", kLateRecords},  {"lost batches", 3, "BCG", kLostBatches},
    {"too few replicas", 4, "BG", kTooFew},   {"lonely coordinators", 3, "D", kLonelyCoordinator},
    {"silent members", 3, "CD", kSilentMember}, {"late commits", 3, "D", kLateCommits},
    {"stale heirs", 5, "CG", kStaleHeir},       {kEmptiedLog, 3, "BG", kEmptiedLogs},
};

}  // namespace

std::span<const FaultClass> rounds() { return kRounds; }

}  // namespace ordeal::sim
