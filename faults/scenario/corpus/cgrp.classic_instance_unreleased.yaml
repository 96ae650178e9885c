# H3 (KAFKA-17228): an application is moved to the consumer protocol. Its static member ends without a word, as classic
# ones do, and has a long session.
name: cgrp.classic_instance_unreleased
title: a static classic member is replaced by a consumer-protocol member
bug: cgrp.classic_instance_unreleased
cluster:
  nodes: 3
  set: {offsets.topic.num.partitions: 1, group.consumer.min.heartbeat.interval.ms: 100, group.consumer.heartbeat.interval.ms: 300,
        group.consumer.assignment.interval.ms: 0, group.initial.rebalance.delay.ms: 0}
workload: {rate: 50, topics: [{name: t, partitions: 2, replication: 3}]}
script:
  - member: {client: a, group: g, topics: [t], static: x, session: 60s}
  - {wait: received(a) > 20, say: it reads and commits}
  - member: {client: a, end: leave}
  - member: {client: b, group: g, topics: [t], protocol: consumer, static: x, max_poll: 2s, session: 2s}
  - run: 1s
