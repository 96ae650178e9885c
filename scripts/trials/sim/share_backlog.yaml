# Each fetch is followed by one acknowledgement, so a leader that rotates by the session epoch starves a partition.
name: share-backlog
title: one share consumer works off a backlog on two partitions of one broker
cluster:
  nodes: 1
  set: {offsets.topic.num.partitions: 1}
  network: {latency: [2ms, 3ms]}
workload:
  rate: 400
  topics: [{name: t, partitions: 2, replication: 1}]
  share: {workers: 1, poll_max: 1, exact_share: 1, crash_every_s: 0, slow_every_s: 0, leave_every_s: 0, linger_share: 0}
script:
  - run: 16s
