# C14 (KAFKA-9307): a coordinator has asked for a marker when it is deposed. Its successor has the marker written, and the
# producer begins its next transaction; then the request of the old coordinator arrives.
name: txn.keep_coordinator_after_demotion
title: a deposed coordinator's marker arrives while the next transaction is open
bug: txn.keep_coordinator_after_demotion
cluster:
  nodes: 3
  set: {transaction.state.log.num.partitions: 1, min.insync.replicas: 1}
workload: {producers: 0, linger_ms: 0, request_timeout_ms: 1000, topics: [{name: t, partitions: 3, replication: 1}]}
script:
  - txn: {client: a, id: pay, version: 1, timeout: 30s}
  - let: {old: leader(__transaction_state/0)}
  - {expect: leader(t/0) != old, say: the partition is led elsewhere}
  - txn: {client: a, send: {t/0: 1}}
  - hold: {as: late, api: WriteTxnMarkers, from: old}
  - txn: {client: a, end: commit}
  - {wait: held(late) == 1, within: 2s}
  - isolate: {node: old, listener: control}
  - {wait: "not leader(__transaction_state/0) in {0, old}", say: another coordinator takes over}
  - rejoin: {node: old, listener: control}  # else it goes on answering the producer from the past
  - txn: {client: a, send: {t/0: 1}}
  - {expect: "said(a) == 'ok' and held(late) == 1"}
  - release: late
  - run: 300ms
  - txn: {client: a, end: abort}
