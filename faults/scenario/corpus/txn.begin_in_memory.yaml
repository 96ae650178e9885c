# C15 (Redpanda 1a301657fd): the coordinator dies while a transaction is open. What it had of it only in memory gets no
# marker.
name: txn.begin_in_memory
title: a coordinator restarts in the middle of a transaction
bug: txn.begin_in_memory
cluster:
  nodes: 1
  set: {transaction.state.log.num.partitions: 1, transaction.abort.timed.out.transaction.cleanup.interval.ms: 500}
workload: {producers: 0, linger_ms: 0, request_timeout_ms: 1000, topics: [{name: t, partitions: 2, replication: 1}]}
script:
  - txn: {client: a, id: pay, version: 1, timeout: 20s, send: {t/0: 1}}
  - kill: n1
  - start: n1
  - {wait: whole()}
  - txn: {client: a, send: {t/1: 1}, end: commit}
  - {expect: said(a) == 'committed'}
