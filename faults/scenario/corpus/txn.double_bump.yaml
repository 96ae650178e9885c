# C17 (KAFKA-19367): a transaction is open in the last epoch there is. Who takes its id over has it aborted, in the epoch above, and
# needs one more.
name: txn.double_bump
title: a producer takes over an ID whose open transaction has the highest epoch
bug: txn.double_bump
cluster:
  nodes: 1
  set: {transaction.state.log.num.partitions: 1, ordeal.transaction.first.epoch: 32766}
workload: {producers: 0, linger_ms: 0, request_timeout_ms: 1000, topics: [{name: t, partitions: 1, replication: 1}]}
script:
  - txn: {client: a, id: pay, version: 2, timeout: 30s, send: {t/0: 1}}
  - txn: {client: b, id: pay, version: 2, owed: true, send: {t/0: 1}, end: commit}
