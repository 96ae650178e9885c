# C11 (KAFKA-5376): while a reader waits for records a transaction writes and is aborted.
name: fetch.delayed_drops_aborted_list
title: a transaction begins and aborts while a fetch is waiting
bug: fetch.delayed_drops_aborted_list
cluster:
  nodes: 1
  set: {transaction.state.log.num.partitions: 1, transaction.abort.timed.out.transaction.cleanup.interval.ms: 500}
workload: {producers: 0, linger_ms: 0, poll_interval_ms: 3000, topics: [{name: t, partitions: 1, replication: 1}]}
script:
  - txn: {client: a, id: pay, version: 2}
  - run: 300ms
  - txn: {client: a, send: {t/0: 1}, end: abort}
  - run: 500ms
  - txn: {client: a, send: {t/0: 1}, end: commit}
  - run: 500ms
