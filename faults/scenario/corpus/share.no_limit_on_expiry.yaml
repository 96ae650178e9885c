# I7 (KAFKA-19476): consumers stand still for longer than their locks last, with a limit of two deliveries.
name: share.no_limit_on_expiry
title: the lock of a record's last delivery expires
bug: share.no_limit_on_expiry
seed: 2
cluster:
  nodes: 3
  set: {offsets.topic.num.partitions: 1}
workload:
  rate: 100
  topics: [{name: t, partitions: 1, replication: 3}]
  share: {workers: 2, crash_every_s: 0, slow_every_s: 2, leave_every_s: 0, linger_share: 0, release_share: 0.5, poison_share: 0, delivery_limit: 2, slow_s: 4, lock_ms: 1000}
script:
  - run: 15s
