# C6 (KAFKA-9144): a transaction ends long after its last record. Its coordinator is deposed when it has asked for the marker,
# its successor has it written, and the producer goes on. The log has to remember the marker, or it takes the late one.
name: txn.expire_state_ignoring_markers
title: a deposed coordinator's marker arrives for a producer with an old last record and a recent marker
bug: txn.expire_state_ignoring_markers
cluster:
  nodes: 3
  set:
    transaction.state.log.num.partitions: 1
    min.insync.replicas: 1
    producer.id.expiration.ms: 6000
    log.retention.check.interval.ms: 200
workload: {producers: 0, linger_ms: 0, request_timeout_ms: 1000, topics: [{name: t, partitions: 3, replication: 1}]}
script:
  - txn: {client: a, id: pay, version: 1, timeout: 30s}
  - let: {old: leader(__transaction_state/0)}
  - {expect: leader(t/0) != old, say: the partition is led elsewhere}
  - txn: {client: a, send: {t/0: 1}}
  - run: 6s
  - hold: {as: late, api: WriteTxnMarkers, from: old}
  - txn: {client: a, end: commit}
  - {wait: held(late) == 1, within: 2s}
  - isolate: {node: old, listener: control}
  - {wait: "not leader(__transaction_state/0) in {0, old}", say: another coordinator takes over}
  - rejoin: {node: old, listener: control}  # else it goes on answering the producer from the past
  - run: 1s
  - txn: {client: a, send: {t/0: 1}}
  - {expect: "said(a) == 'ok' and held(late) == 1"}
  - release: late
  - run: 300ms
  - txn: {client: a, end: abort}
