# H7 (KAFKA-16251): a member is cut off until another has its partitions. It hears so while its application stands still,
# which then commits.
name: cli.rejoin_before_loss
title: a member is fenced while its application is stalled
bug: cli.rejoin_before_loss
cluster:
  nodes: 3
  set: {offsets.topic.num.partitions: 1, group.consumer.min.heartbeat.interval.ms: 100, group.consumer.heartbeat.interval.ms: 300,
        group.consumer.assignment.interval.ms: 0, group.consumer.min.session.timeout.ms: 1000, group.consumer.session.timeout.ms: 3000}
workload: {rate: 50, topics: [{name: t, partitions: 2, replication: 3}]}
script:
  - member: {client: a, group: g, topics: [t], protocol: consumer, max_poll: 30s}
  - {wait: received(a) > 20, say: it reads and commits}
  - member: {client: a, polls: false}
  - cut: {from: a, to: nodes()}
  - member: {client: b, group: g, topics: [t], protocol: consumer}
  - {wait: owned(b) == 2, say: the first one's session has ended}
  - heal: {from: a, to: nodes()}
  - run: 5s
  - member: {client: a, polls: true}
  - run: 1s
