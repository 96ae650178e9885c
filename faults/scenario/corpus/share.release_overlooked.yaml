# I9 (KAFKA-19463): what one consumer releases another is waiting for, up to the last release of the trial.
name: share.release_overlooked
title: a fetch waits while a release is being persisted
bug: share.release_overlooked
seed: 2
cluster:
  nodes: 3
  set: {offsets.topic.num.partitions: 1}
workload:
  rate: 100
  topics: [{name: t, partitions: 1, replication: 3}]
  share: {workers: 3, crash_every_s: 0, slow_every_s: 0, leave_every_s: 0, linger_share: 0, release_share: 0.3, poison_share: 0, delivery_limit: 10}
script:
  - run: 5s
