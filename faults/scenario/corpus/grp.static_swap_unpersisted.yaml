# D3 (KAFKA-9801, KAFKA-10284): a static member is cut off and its successor takes its place. The coordinator dies; then
# the first one is back and commits.
name: grp.static_swap_unpersisted
title: a static member is replaced, the coordinator dies, and the old member returns
bug: grp.static_swap_unpersisted
cluster:
  nodes: 3
  set: {offsets.topic.num.partitions: 1, group.initial.rebalance.delay.ms: 0}
workload: {rate: 50, topics: [{name: t, partitions: 2, replication: 3}]}
script:
  - member: {client: a, group: g, topics: [t], static: x, session: 30s}
  - {wait: received(a) > 20, say: it reads and commits}
  - cut: {from: a, to: nodes()}
  - member: {client: b, group: g, topics: [t], static: x, session: 30s}
  - {wait: received(b) > 20, say: its successor reads and commits}
  - run: 500ms
  - let: {old: "leader('__consumer_offsets'/0)"}
  - kill: old
  - {wait: "leader('__consumer_offsets'/0) != old and leader('__consumer_offsets'/0) != 0", say: another coordinator takes over}
  - run: 1s
  - heal: {from: a, to: nodes()}
  - run: 2s
