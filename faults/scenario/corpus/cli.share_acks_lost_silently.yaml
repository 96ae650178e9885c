# I11 (KAFKA-20330): the leader restarts while consumers work on their records.
name: cli.share_acks_lost_silently
title: a share session is lost before its acknowledgements are sent
bug: cli.share_acks_lost_silently
cluster:
  nodes: 3
  set: {offsets.topic.num.partitions: 1}
workload:
  rate: 100
  topics: [{name: t, partitions: 1, replication: 3}]
  share: {workers: 2, crash_every_s: 0, slow_every_s: 0, leave_every_s: 0, linger_share: 0.8, release_share: 0, poison_share: 0, delivery_limit: 10, lock_ms: 1000, poll_max: 200}
script:
  - repeat:
      times: 3
      do:
        - run: 3s
        - let: {old: leader(t/0)}
        - kill: old
        - start: old
        - wait: whole()
        - elect: {partition: t/0}
