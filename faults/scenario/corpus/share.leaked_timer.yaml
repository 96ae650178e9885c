# I6 (KAFKA-18084): consumers linger and then release; the next one lingers too.
name: share.leaked_timer
title: records are released and reacquired shortly before their locks expire
bug: share.leaked_timer
seed: 2
cluster:
  nodes: 3
  set: {offsets.topic.num.partitions: 1}
workload:
  rate: 4
  topics: [{name: t, partitions: 1, replication: 3}]
  share: {workers: 4, crash_every_s: 0, slow_every_s: 0, leave_every_s: 0, linger_share: 0.6, release_share: 0.5, poison_share: 0, delivery_limit: 10, lock_ms: 2000}
script:
  - run: 60s
