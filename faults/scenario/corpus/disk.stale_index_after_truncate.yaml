# E10 (KAFKA-6492, KAFKA-6388): a deposed leader cuts its tail off; the index entries of what it cut must go with it, or
# lookups in what it then copies land past their target. A replica that was away reads through that part, step by step.
name: disk.stale_index_after_truncate
title: a deposed leader truncates, replicates other records, is re-elected and serves them
bug: disk.stale_index_after_truncate
cluster:
  nodes: 3
  set: {log.segment.bytes: 1000000, log.index.interval.bytes: 100, replica.fetch.max.bytes: 100, replica.lag.time.max.ms: 2000}
# Batches of several records: those that come in the place of the cut ones have other sizes.
workload: {rate: 1000, linger_ms: 20, topics: [{name: t, partitions: 4, replication: 3}]}
script:
  - run: 2s
  - let: {old: leader(t/0), next: "followers(t/0)[0]", away: "followers(t/0)[1]"}
  - isolate: {node: away, listener: replication}
  - {wait: "isr(t/0) == {old, next}", within: 20s, say: one follower is absent}
  - clients: off
  - run: 300ms
  - isolate: {node: old}
  # First of the tail that is to be cut; whoever sent it comes to the next leader later than the others.
  - send: {topic: t, partition: 0, count: 3, wait: false}
  - run: 100ms
  - clients: on
  - {wait: "end(old, t/0) > hw(old, t/0) + 20", say: it continues to write}
  - {wait: leader(t/0) == next, within: 20s, say: another replica leads}
  - run: 500ms
  - rejoin: {node: old}
  - {wait: "count(partition.truncate, n=old) > 0", within: 20s, say: the deposed leader truncates}
  - {wait: "isr(t/0) == {old, next}", within: 20s, say: it is in sync again}
  - run: 1s
  - kill: next
  - {wait: leader(t/0) == old, within: 20s, say: it leads again}
  - heal_all: true
  - start: next
  - {wait: whole(), within: 30s, say: the cluster is healthy}
  - run: 1s
