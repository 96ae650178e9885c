# C13 (KAFKA-13727, KAFKA-14055): compaction takes the marker of a committed transaction and leaves its record. The producer's
# next transaction is aborted, and the record with it.
name: compact.drop_marker_early
title: a log is compacted between a committed and an aborted transaction
bug: compact.drop_marker_early
cluster:
  nodes: 1
  set: {transaction.state.log.num.partitions: 1}
workload:
  producers: 0
  keys: unique
  linger_ms: 0
  value_size: 300
  topics:
    - {name: t, partitions: 1, replication: 1, configs: {cleanup.policy: compact, segment.bytes: 1024, min.cleanable.dirty.ratio: 0.01}}
script:
  - txn: {client: a, id: pay, version: 2, send: {t/0: 1}, end: commit}
  - repeat: {times: 10, do: [{send: {topic: t, count: 1}}]}
  - {wait: "count(log.cleaned) > 0", within: 60s, say: the log was cleaned}
  - txn: {client: a, send: {t/0: 1}, end: abort}
