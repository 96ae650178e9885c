# KAFKA-9911 (KIP-588): a producer commits when its transaction has run out of time. Nobody else has its id, so it may go on after an
# abort, if it is told what happened.
name: txn.timeout_as_invalid_state
title: a producer stalls beyond its transaction timeout and then commits
bug: txn.timeout_as_invalid_state
cluster:
  nodes: 1
  set: {transaction.state.log.num.partitions: 1, transaction.abort.timed.out.transaction.cleanup.interval.ms: 500}
workload: {producers: 0, linger_ms: 0, request_timeout_ms: 1000, topics: [{name: t, partitions: 1, replication: 1}]}
script:
  - txn: {client: a, id: pay, version: 2, timeout: 2s, alone: true, send: {t/0: 1}}
  - run: 4s
  - txn: {client: a, end: commit}
  - txn: {client: a, send: {t/0: 1}, end: commit}
