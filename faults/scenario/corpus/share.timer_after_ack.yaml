# I4 (KAFKA-19476): records are settled behind one that keeps coming back, so their locks run out before the start has passed
# them.
name: share.timer_after_ack
title: settled records wait behind locked ones
bug: share.timer_after_ack
cluster:
  nodes: 3
  set: {offsets.topic.num.partitions: 1}
workload:
  rate: 100
  topics: [{name: t, partitions: 1, replication: 3}]
  share: {workers: 3, crash_every_s: 0, slow_every_s: 0, leave_every_s: 0, linger_share: 0.3, release_share: 0.3, poison_share: 0, delivery_limit: 10, lock_ms: 1000}
script:
  - run: 15s
