# C9 (KAFKA-9807): a reader waits at the end of the log, where nothing is open, until a transaction writes there.
name: fetch.lso_double_read
title: a transaction begins while a fetch is waiting
bug: fetch.lso_double_read
cluster:
  nodes: 1
  set: {transaction.state.log.num.partitions: 1, transaction.abort.timed.out.transaction.cleanup.interval.ms: 500}
workload: {producers: 0, linger_ms: 0, request_timeout_ms: 1000, topics: [{name: t, partitions: 1, replication: 1}]}
script:
  - txn: {client: a, id: pay, version: 2}
  - run: 300ms
  - txn: {client: a, send: {t/0: 1}}
  - run: 500ms
  - txn: {client: a, end: abort}
  - txn: {client: a, send: {t/0: 1}, end: commit}
  - run: 500ms
