# H5 (KAFKA-19546, KAFKA-20273): the last member of the consumer protocol is succeeded by a classic one that wants another
# topic too, before the group may be assigned again.
name: cgrp.downgrade_unsettled
title: a group downgrades to the classic protocol while a new assignment is pending
bug: cgrp.downgrade_unsettled
cluster:
  nodes: 3
  set: {offsets.topic.num.partitions: 1, group.consumer.min.heartbeat.interval.ms: 100, group.consumer.heartbeat.interval.ms: 300,
        group.consumer.assignment.interval.ms: 8000, group.initial.rebalance.delay.ms: 0}
workload: {rate: 50, topics: [{name: t, partitions: 2, replication: 3}, {name: u, partitions: 1, replication: 3}]}
script:
  - member: {client: a, group: g, topics: [t], protocol: consumer, static: x}
  - {wait: received(a) > 20, say: it reads and commits}
  - member: {client: a, end: leave}
  - member: {client: b, group: g, topics: [t, u], static: x, max_poll: 2s, owed: 3}
  - run: 1s
