# E13: a follower has the records of a transaction, and is down while the leader compacts them and their abort marker away.
# On that follower, the producer's next marker then commits them.
name: compact.follower_misses_purge
title: a follower is down while an abort marker is compacted away
bug: compact.follower_misses_purge
cluster:
  nodes: 3
  set: {transaction.state.log.num.partitions: 1, log.cleaner.backoff.ms: 300}
workload:
  producers: 0
  keys: unique
  linger_ms: 0
  value_size: 300
  topics:
    - name: t
      partitions: 1
      replication: 2
      configs: {cleanup.policy: compact, segment.bytes: 1024, min.cleanable.dirty.ratio: 0.01, delete.retention.ms: 100, min.insync.replicas: 1}
script:
  - let: {old: leader(t/0), other: "followers(t/0)[0]"}
  - txn: {client: a, id: pay, version: 2, send: {t/0: 1}}
  - kill: other
  - txn: {client: a, end: abort}
  - txn: {client: a, send: {t/0: 1}, end: commit}
  - repeat: {times: 30, do: [{send: {topic: t, count: 1}}, {run: 200ms}]}
  - start: other
  - {wait: whole(), within: 30s}
  - kill: old
  - {wait: leader(t/0) == other}
  - start: old
  - {wait: whole(), within: 30s}
