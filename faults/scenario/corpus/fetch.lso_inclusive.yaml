# C10 (Redpanda 3036): the last stable offset is the first that may not be read.
name: fetch.lso_inclusive
title: a consumer fetches while a transaction is open
bug: fetch.lso_inclusive
cluster:
  nodes: 1
  set: {transaction.state.log.num.partitions: 1, transaction.abort.timed.out.transaction.cleanup.interval.ms: 500}
workload: {producers: 0, linger_ms: 0, request_timeout_ms: 1000, topics: [{name: t, partitions: 1, replication: 1}]}
script:
  - txn: {client: a, id: pay, version: 2, send: {t/0: 1}}
  - run: 500ms
  - txn: {client: a, end: abort}
  - txn: {client: a, send: {t/0: 1}, end: commit}
  - run: 500ms
