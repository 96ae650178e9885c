# D4 (KAFKA-12984, KAFKA-13419, KAFKA-14639): a second member joins, and gets partitions in the very round in which the
# first one learns that it has to give them up.
name: cli.trust_stale_owned
title: a second member joins a cooperative group
bug: cli.trust_stale_owned
cluster:
  nodes: 3
  set: {offsets.topic.num.partitions: 1, group.initial.rebalance.delay.ms: 0}
workload: {rate: 100, topics: [{name: t, partitions: 4, replication: 3}]}
script:
  - member: {client: a, group: g, topics: [t], assignor: cooperative-sticky}
  - {wait: received(a) > 20, say: it reads and commits}
  - member: {client: b, group: g, topics: [t], assignor: cooperative-sticky}
  - {wait: owned(a) == 2 and owned(b) == 2, say: the members share the partitions}
  - run: 1s
