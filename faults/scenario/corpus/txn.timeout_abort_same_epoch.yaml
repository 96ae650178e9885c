# C4 (KAFKA-6119): a producer stands still for longer than its transaction may last, and then goes on with it.
name: txn.timeout_abort_same_epoch
title: a producer continues a transaction that has timed out
bug: txn.timeout_abort_same_epoch
cluster:
  nodes: 1
  set: {transaction.state.log.num.partitions: 1, transaction.abort.timed.out.transaction.cleanup.interval.ms: 500}
workload: {producers: 0, linger_ms: 0, request_timeout_ms: 1000, topics: [{name: t, partitions: 2, replication: 1}]}
script:
  - txn: {client: a, id: pay, version: 1, timeout: 1s, send: {t/0: 1}}
  - run: 2s
  - txn: {client: a, send: {t/1: 1}, end: commit}
  - txn: {client: b, id: other, send: {t/0: 1}, end: commit}
  - run: 500ms
