name: messages
description: >-
  Delays, duplicates and drops individual requests and responses, including those between brokers, along with kills.
min_faults: 2
random:
  start: 3s
  every: {exp: 2s}
  hold: {uniform: [1s, 8s]}
  overlap: 4
  choose:
    - {do: net.message, on: {to: leader}, weight: 2, params: {api: Fetch, action: hold}}
    - {do: net.message, on: {from: leader}, weight: 3, params: {api: Fetch, reply: true, action: hold}}
    - {do: net.message, on: {from: leader}, weight: 1, params: {api: Fetch, reply: true, action: drop, count: 2}}
    - {do: net.message, on: {from: leader}, weight: 2, params: {api: OffsetForLeaderEpoch, reply: true, action: delay, by: 2s}}
    - {do: net.message, on: {from: leader, to: clients}, weight: 3, params: {api: Produce, reply: true, action: drop, count: 3}}
    - {do: net.message, on: {to: leader}, weight: 2, params: {api: Produce, action: delay, by: 1500ms}}
    - {do: net.message, on: {to: controller}, weight: 3, params: {api: alter_partition, action: delay, by: 3s, count: 4}}
    - {do: net.message, on: {from: controller}, weight: 3, params: {api: alter_partition, reply: true, action: hold}}
    - {do: net.message, on: {to: controller}, weight: 1, params: {api: broker_heartbeat, action: drop, count: 5}}
    - {do: net.message, on: {from: controller}, weight: 1, params: {api: raft_append, action: delay, by: 800ms, count: 3}}
    - {do: net.message, weight: 1, params: {api: raft_vote, action: duplicate, count: 2}}
    - {do: proc.kill, on: leader, weight: 2}
    - {do: proc.kill, on: controller, weight: 1}
