# H4 (KAFKA-20601): the group has as many members as it may have, and one of them is started again.
name: cgrp.full_refuses_successor
title: a static member of a full group is replaced
bug: cgrp.full_refuses_successor
cluster:
  nodes: 3
  set: {offsets.topic.num.partitions: 1, group.consumer.min.heartbeat.interval.ms: 100, group.consumer.heartbeat.interval.ms: 300,
        group.consumer.assignment.interval.ms: 0, group.consumer.max.size: 1}
workload: {rate: 50, topics: [{name: t, partitions: 2, replication: 3}]}
script:
  - member: {client: a, group: g, topics: [t], protocol: consumer, static: x}
  - {wait: received(a) > 20, say: it reads and commits}
  - member: {client: a, end: leave}
  - member: {client: b, group: g, topics: [t], protocol: consumer, static: x, max_poll: 2s, session: 2s}
  - run: 1s
