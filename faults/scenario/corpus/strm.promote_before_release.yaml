# K1 (KIP-1071): the members of the probe's streams group join and leave, before and after a failover of its coordinator.
name: strm.promote_before_release
title: a standby task is promoted too early
bug: strm.promote_before_release
cluster:
  nodes: 3
  set: {offsets.topic.num.partitions: 1}
workload: {rate: 20, topics: [{name: t, partitions: 1, replication: 3}], probes: [streams-group]}
script:
  - wait: leader(__consumer_offsets/0) != 0
  - run: 20s
  - let: {old: leader(__consumer_offsets/0)}
  - stop: old
  - {wait: leader(__consumer_offsets/0) != old, say: another broker coordinates the group}
  - run: 20s
