name: requests
description: >-
  Delays, duplicates and drops individual requests of transactions and consumer groups, and drops their responses.
min_faults: 3
random:
  start: 2s
  every: {exp: 1s}
  hold: {uniform: [2s, 6s]}
  overlap: 8
  choose:
    - {do: net.message, weight: 4, params: {api: EndTxn, action: delay, by: 3s, count: 2}}
    - {do: net.message, weight: 3, params: {api: EndTxn, action: duplicate, count: 3}}
    - {do: net.message, weight: 2, params: {api: EndTxn, reply: true, action: drop}}
    - {do: net.message, weight: 2, params: {api: AddPartitionsToTxn, action: delay, by: 2s, count: 2}}
    - {do: net.message, weight: 2, params: {api: AddPartitionsToTxn, action: drop}}
    - {do: net.message, weight: 2, params: {api: TxnOffsetCommit, action: duplicate, count: 3}}
    - {do: net.message, weight: 2, params: {api: TxnOffsetCommit, action: delay, by: 2s, count: 2}}
    - {do: net.message, weight: 2, params: {api: TxnOffsetCommit, reply: true, action: drop}}
    - {do: net.message, weight: 2, params: {api: WriteTxnMarkers, action: delay, by: 1500ms, count: 3}}
    - {do: net.message, weight: 2, params: {api: WriteTxnMarkers, action: duplicate, count: 3}}
    - {do: net.message, weight: 2, params: {api: WriteTxnMarkers, reply: true, action: drop}}
    - {do: net.message, weight: 2, params: {api: Produce, action: delay, by: 1500ms, count: 3}}
    - {do: net.message, weight: 2, params: {api: Produce, action: duplicate, count: 5}}
    - {do: net.message, weight: 2, params: {api: Produce, reply: true, action: drop, count: 2}}
    - {do: net.message, weight: 1, params: {api: JoinGroup, action: duplicate, count: 2}}
    - {do: net.message, weight: 1, params: {api: JoinGroup, reply: true, action: drop}}
    - {do: net.message, weight: 1, params: {api: SyncGroup, action: delay, by: 2s}}
    - {do: net.message, weight: 1, params: {api: SyncGroup, action: drop}}
    - {do: net.message, weight: 1, params: {api: Heartbeat, action: drop, count: 2}}
    - {do: net.message, weight: 1, params: {api: Heartbeat, action: delay, by: 3s, count: 2}}
    - {do: net.message, weight: 1, params: {api: OffsetCommit, action: duplicate, count: 2}}
    - {do: net.message, weight: 1, params: {api: OffsetCommit, action: delay, by: 3s, count: 2}}
