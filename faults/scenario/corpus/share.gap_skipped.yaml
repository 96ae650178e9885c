# I1 (KAFKA-18494): one consumer lingers over its records while the other settles later ones, and the leader dies.
name: share.gap_skipped
title: a leader dies while settled records follow locked ones
bug: share.gap_skipped
cluster:
  nodes: 3
  set: {offsets.topic.num.partitions: 1}
workload:
  rate: 100
  topics: [{name: t, partitions: 1, replication: 3}]
  share: {workers: 2, crash_every_s: 0, slow_every_s: 0, leave_every_s: 0, linger_share: 0.1, release_share: 0, poison_share: 0, delivery_limit: 10, lock_ms: 4000}
script:
  - repeat:
      times: 3
      do:
        - run: 3s
        - let: {old: leader(t/0)}
        - kill: old
        - {wait: "leader(t/0) != old and leader(t/0) != 0"}
        - start: old
        - wait: whole()
