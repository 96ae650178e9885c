# I5 (KAFKA-18084): what one consumer releases another is waiting for. Consumers die often, some with their connections open.
name: share.lock_without_timer
title: a consumer hangs while holding records that were just released
bug: share.lock_without_timer
cluster:
  nodes: 3
  set: {offsets.topic.num.partitions: 1}
workload:
  rate: 100
  topics: [{name: t, partitions: 1, replication: 3}]
  share: {workers: 4, crash_every_s: 2, slow_every_s: 0, leave_every_s: 0, linger_share: 0, release_share: 0.6, poison_share: 0, delivery_limit: 10, back_after_s: 0.2, lock_ms: 1000}
script:
  - run: 16s
