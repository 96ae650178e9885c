# I8 (KAFKA-19954): consumers take a few records at a time of large batches, and the leader dies.
name: share.acquires_below_start
title: a leader dies with the start offset inside a batch
bug: share.acquires_below_start
cluster:
  nodes: 3
  set: {offsets.topic.num.partitions: 1}
workload:
  rate: 10
  topics: [{name: t, partitions: 1, replication: 3}]
  share: {workers: 1, crash_every_s: 0, slow_every_s: 0, leave_every_s: 0, linger_share: 0.2, release_share: 0, poison_share: 0, delivery_limit: 10, poll_max: 3, exact_share: 1, lock_ms: 1000}
script:
  - run: 2s
  - send: {topic: t, partition: 0, count: 400}
  - repeat:
      times: 3
      do:
        - run: 3s
        - let: {old: leader(t/0)}
        - kill: old
        - {wait: "leader(t/0) != old and leader(t/0) != 0"}
        - start: old
        - wait: whole()
