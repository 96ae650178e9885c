// Faults of worlds with groups or transactions: at whoever coordinates them, at their requests, at single clients.
//
// Any mix strikes coordinators now and then, since they are leaders like others; these mean them.
#include <array>

#include "simulator/search/settings.h"

namespace ordeal::sim {
namespace {

constexpr std::string_view kTxnNodes = R"yaml(
    - {do: proc.kill, on: txn_coordinator, weight: 3}
    - {do: proc.pause, on: txn_coordinator, weight: 3}
    - {do: node.power_cut, on: txn_coordinator, weight: 1}
    - {do: net.partition, on: txn_coordinator, weight: 2, params: {shape: brokers-not-clients}}
    - {do: net.partition, on: {from: txn_coordinator, to: group_coordinator}, weight: 1, params: {shape: link}}
    - {do: net.partition, on: {from: clients, to: txn_coordinator}, weight: 2, params: {shape: client-broker}}
)yaml";

constexpr std::string_view kGroupNodes = R"yaml(
    - {do: proc.kill, on: group_coordinator, weight: 3}
    - {do: proc.pause, on: group_coordinator, weight: 3}
    - {do: node.power_cut, on: group_coordinator, weight: 1}
    - {do: net.partition, on: group_coordinator, weight: 2, params: {shape: brokers-not-clients}}
    - {do: net.partition, on: {from: clients, to: group_coordinator}, weight: 2, params: {shape: client-broker}}
)yaml";

constexpr std::string_view kTxnMessages = R"yaml(
    - {do: net.message, on: {to: txn_coordinator}, weight: 3, params: {api: EndTxn, action: hold}}
    - {do: net.message, on: {to: txn_coordinator}, weight: 3, params: {api: EndTxn, action: delay, by: 2500ms, count: 2}}
    - {do: net.message, on: {from: txn_coordinator}, weight: 3, params: {api: EndTxn, reply: true, action: drop, count: 2}}
    - {do: net.message, on: {to: txn_coordinator}, weight: 1, params: {api: EndTxn, action: duplicate, count: 2}}
    - {do: net.message, on: {to: txn_coordinator}, weight: 2, params: {api: InitProducerId, action: delay, by: 1500ms}}
    - {do: net.message, on: {from: txn_coordinator}, weight: 2, params: {api: AddPartitionsToTxn, reply: true, action: drop, count: 2}}
    - {do: net.message, on: {to: txn_coordinator}, weight: 2, params: {api: AddPartitionsToTxn, action: hold}}
    - {do: net.message, on: {from: txn_coordinator}, weight: 3, params: {api: WriteTxnMarkers, action: hold}}
    - {do: net.message, on: {from: txn_coordinator}, weight: 3, params: {api: WriteTxnMarkers, action: delay, by: 3s, count: 3}}
    - {do: net.message, on: {from: txn_coordinator}, weight: 1, params: {api: WriteTxnMarkers, action: duplicate, count: 3}}
    - {do: net.message, on: {to: txn_coordinator}, weight: 2, params: {api: WriteTxnMarkers, reply: true, action: drop, count: 2}}
    - {do: net.message, on: {from: client}, weight: 3, params: {api: Produce, action: delay, by: 3s}}
)yaml";

constexpr std::string_view kOffsetMessages = R"yaml(
    - {do: net.message, on: {to: group_coordinator}, weight: 2, params: {api: TxnOffsetCommit, action: hold}}
    - {do: net.message, on: {to: group_coordinator}, weight: 2, params: {api: TxnOffsetCommit, action: delay, by: 2500ms}}
    - {do: net.message, on: {from: group_coordinator}, weight: 2, params: {api: TxnOffsetCommit, reply: true, action: drop, count: 2}}
)yaml";

constexpr std::string_view kGroupMessages = R"yaml(
    - {do: net.message, on: {to: group_coordinator}, weight: 2, params: {api: JoinGroup, action: delay, by: 2s}}
    - {do: net.message, on: {from: group_coordinator}, weight: 2, params: {api: JoinGroup, reply: true, action: drop}}
    - {do: net.message, on: {to: group_coordinator}, weight: 2, params: {api: SyncGroup, action: hold}}
    - {do: net.message, on: {from: group_coordinator}, weight: 2, params: {api: SyncGroup, reply: true, action: delay, by: 3s}}
    - {do: net.message, on: {to: group_coordinator}, weight: 2, params: {api: Heartbeat, action: drop, count: 6}}
    - {do: net.message, on: {from: group_coordinator}, weight: 2, params: {api: Heartbeat, reply: true, action: hold}}
    - {do: net.message, on: {to: group_coordinator}, weight: 3, params: {api: OffsetCommit, action: hold}}
    - {do: net.message, on: {to: group_coordinator}, weight: 1, params: {api: OffsetCommit, action: duplicate, count: 2}}
    - {do: net.message, on: {from: group_coordinator}, weight: 2, params: {api: OffsetCommit, reply: true, action: drop, count: 2}}
    - {do: net.message, on: {from: group_coordinator}, weight: 1, params: {api: OffsetFetch, reply: true, action: delay, by: 2s}}
)yaml";

constexpr std::string_view kShareMessages = R"yaml(
    - {do: net.message, on: {from: client}, weight: 2, params: {api: ShareAcknowledge, action: hold}}
    - {do: net.message, on: {from: client}, weight: 1, params: {api: ShareAcknowledge, action: duplicate, count: 2}}
    - {do: net.message, on: {from: leader}, weight: 2, params: {api: ShareAcknowledge, reply: true, action: drop}}
    - {do: net.message, on: {from: client}, weight: 1, params: {api: ShareFetch, action: hold}}
    - {do: net.message, on: {from: leader}, weight: 2, params: {api: ShareFetch, reply: true, action: drop}}
    - {do: net.message, on: {to: group_coordinator}, weight: 3, params: {api: WriteShareGroupState, action: hold}}
    - {do: net.message, on: {from: group_coordinator}, weight: 1, params: {api: WriteShareGroupState, reply: true, action: drop, count: 2}}
    - {do: net.message, on: {to: group_coordinator}, weight: 1, params: {api: ShareGroupHeartbeat, action: drop, count: 6}}
)yaml";

constexpr std::string_view kShareLeaders = R"yaml(
    - {do: proc.kill, on: leader, weight: 2}
    - {do: proc.pause, on: leader, weight: 2}
    - {do: partition.move, on: leader, weight: 1}
    - {do: net.partition, on: leader, weight: 2, params: {shape: brokers-not-clients}}
    - {do: net.partition, on: {from: leader, to: controller}, weight: 2, params: {shape: link}}
    - {do: net.partition, on: {from: leader, to: group_coordinator}, weight: 1, params: {shape: link}}
)yaml";

constexpr std::string_view kLonely = R"yaml(
    - {do: net.partition, on: {from: client, to: all}, weight: 3, params: {shape: client-broker}}
    - {do: net.simplex, on: {from: all, to: client}, weight: 1}
    - {do: net.reset, on: {from: client, to: all}, weight: 1}
)yaml";

// `suits`: what a workload's record must name among its `requests`.
constexpr FaultClass kCoordinators[] = {
    {"transaction coordinators", 2, "transactions", kTxnNodes},
    {"group coordinators", 2, "", kGroupNodes},
    {"transaction messages", 2, "transactions", kTxnMessages},
    {"offsets in transactions", 3, "transactions", kOffsetMessages},
    {"group messages", 2, "groups", kGroupMessages},
    {"lonely clients", 3, "", kLonely},
    {"share messages", 2, "shares", kShareMessages},
    {"leaders of queues", 2, "shares", kShareLeaders},
};

}  // namespace

std::span<const FaultClass> coordinator_faults() { return kCoordinators; }

}  // namespace ordeal::sim
