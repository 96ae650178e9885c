# H10 (librdkafka 4634): of three members one has no partition. It ends, and so does one of the others.
name: cli.no_leave_without_partitions
title: a member without partitions closes
bug: cli.no_leave_without_partitions
cluster:
  nodes: 3
  set: {offsets.topic.num.partitions: 1, group.consumer.min.heartbeat.interval.ms: 100, group.consumer.heartbeat.interval.ms: 300,
        group.consumer.assignment.interval.ms: 0}
workload: {rate: 50, topics: [{name: t, partitions: 2, replication: 3}]}
script:
  - member: {client: a, group: g, topics: [t], protocol: consumer, assignor: roundrobin, max_poll: 2s, session: 2s, owed: 2}
  - member: {client: b, group: g, topics: [t], protocol: consumer, assignor: roundrobin}
  - {wait: owned(a) == 1 and owned(b) == 1, say: the members share the partitions}
  - member: {client: c, group: g, topics: [t], protocol: consumer, assignor: roundrobin}
  - run: 1s
  - member: {client: c, end: leave}
  - member: {client: b, end: leave}
  - run: 1s
