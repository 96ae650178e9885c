# D12 (librdkafka 1.9.0, KAFKA-14196): a second member joins; the first one still has positions in what it gave up.
name: cli.store_after_revoke
title: a second member joins a group that commits continuously
bug: cli.store_after_revoke
cluster:
  nodes: 3
  set: {offsets.topic.num.partitions: 1, group.initial.rebalance.delay.ms: 0}
workload: {rate: 100, topics: [{name: t, partitions: 2, replication: 3}]}
script:
  - member: {client: a, group: g, topics: [t]}
  - {wait: received(a) > 20, say: it reads and commits}
  - member: {client: b, group: g, topics: [t]}
  - {wait: owned(a) == 1 and owned(b) == 1, say: the members share the partitions}
  - run: 1s
