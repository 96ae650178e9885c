# K3 (KIP-1071): the members of the probe's streams group join and leave, before and after a failover of its coordinator.
name: strm.commit_any_task
title: a member commits for a task that it has lost
bug: strm.commit_any_task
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
