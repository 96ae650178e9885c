# H6 (KAFKA-16375, librdkafka 4634): a member is told of a partition while its application stands still, and is put out
# before it has taken it up. When it is back the partition is another's.
name: cli.target_survives_fencing
title: a member is fenced between receiving and applying an assignment
bug: cli.target_survives_fencing
cluster:
  nodes: 3
  set: {offsets.topic.num.partitions: 1, group.consumer.min.heartbeat.interval.ms: 100, group.consumer.heartbeat.interval.ms: 300,
        group.consumer.assignment.interval.ms: 0, group.consumer.min.session.timeout.ms: 1000, group.consumer.session.timeout.ms: 3000}
workload: {rate: 50, topics: [{name: t, partitions: 2, replication: 3}]}
script:
  - member: {client: a, group: g, topics: [t], protocol: consumer, assignor: roundrobin, max_poll: 30s}
  - member: {client: b, group: g, topics: [t], protocol: consumer, assignor: roundrobin}
  - {wait: owned(a) == 1 and owned(b) == 1, say: the members share the partitions}
  - member: {client: a, polls: false}
  - member: {client: b, end: leave}
  - run: 1s
  - cut: {from: a, to: nodes()}
  - member: {client: c, group: g, topics: [t], protocol: consumer, assignor: roundrobin}
  - {wait: owned(c) == 2, say: the first one's session has ended}
  - heal: {from: a, to: nodes()}
  - run: 5s
  - member: {client: a, polls: true}
  - run: 3s
