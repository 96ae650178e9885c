# K1 (KIP-1071): the members of the probe's streams group join and leave, before and after a failover of its coordinator.
name: strm.promote_before_release
title: a standby task is promoted too early
bug: strm.promote_before_release
cluster:
  nodes: 3
  set:
    offsets.topic.num.partitions: 1
    group.streams.num.standby.replicas: 2  # every process has a standby of each task that may move to it
    group.streams.assignment.interval.ms: 0
    group.streams.initial.rebalance.delay.ms: 0
workload: {rate: 20, topics: [{name: t, partitions: 1, replication: 3}], probes: [streams-group]}
script:
  - wait: leader(__consumer_offsets/0) != 0
  - run: 60s
  - let: {old: leader(__consumer_offsets/0)}
  - stop: old
  - {wait: leader(__consumer_offsets/0) != old, say: another broker coordinates the group}
  - run: 60s
