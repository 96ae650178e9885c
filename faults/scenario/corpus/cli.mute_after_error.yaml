# H8 (KAFKA-16215, KAFKA-16178): a member is cut off for longer than its session, and its next heartbeat is refused.
name: cli.mute_after_error
title: a heartbeat gets an error response
bug: cli.mute_after_error
cluster:
  nodes: 3
  set: {offsets.topic.num.partitions: 1, group.consumer.min.heartbeat.interval.ms: 100, group.consumer.heartbeat.interval.ms: 300,
        group.consumer.assignment.interval.ms: 0, group.consumer.min.session.timeout.ms: 1000, group.consumer.session.timeout.ms: 3000}
workload: {rate: 50, topics: [{name: t, partitions: 2, replication: 3}]}
script:
  - member: {client: a, group: g, topics: [t], protocol: consumer, max_poll: 2s, session: 2s}
  - {wait: received(a) > 20, say: it reads and commits}
  - cut: {from: a, to: nodes()}
  - run: 4s
  - heal: {from: a, to: nodes()}
  - run: 4s
