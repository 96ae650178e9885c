# H2 (KAFKA-19233): a member that stands still leaves by itself, and its word is lost. It joins again long before its
# session has ended.
name: cgrp.fence_rejoin
title: a member rejoins while it is still in its group
bug: cgrp.fence_rejoin
cluster:
  nodes: 3
  set: {offsets.topic.num.partitions: 1, group.consumer.min.heartbeat.interval.ms: 100, group.consumer.heartbeat.interval.ms: 300,
        group.consumer.assignment.interval.ms: 0}
workload: {rate: 50, topics: [{name: t, partitions: 2, replication: 3}]}
script:
  - member: {client: a, group: g, topics: [t], protocol: consumer, max_poll: 2s, session: 2s}
  - {wait: received(a) > 20, say: it reads and commits}
  - member: {client: b, group: g, topics: [t], protocol: consumer}
  - {wait: owned(a) == 1 and owned(b) == 1, say: the members share the partitions}
  - cut: {from: a, to: nodes()}
  - member: {client: a, polls: false}
  - run: 8s
  - heal: {from: a, to: nodes()}
  - member: {client: a, polls: true}
  - run: 1s
