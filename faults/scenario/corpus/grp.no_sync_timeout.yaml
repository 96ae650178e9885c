# D13 (KAFKA-12890): two members join. The one that is to assign the partitions hangs before it has done so, and its
# heartbeats go on.
name: grp.no_sync_timeout
title: the group leader hangs during a rebalance
bug: grp.no_sync_timeout
cluster:
  nodes: 3
  set: {offsets.topic.num.partitions: 1, group.initial.rebalance.delay.ms: 1000}
workload: {rate: 20, topics: [{name: t, partitions: 2, replication: 3}]}
script:
  - member: {client: b, group: g, topics: [t], max_poll: 3s, polls: false}
  - member: {client: a, group: g, topics: [t], max_poll: 3s, syncs: false}
  - run: 500ms
  - member: {client: b, polls: true}
  - run: 1s
