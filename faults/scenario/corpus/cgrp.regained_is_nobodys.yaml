# H1 (KAFKA-16147): a member is slow to give a partition up, and by then it is meant for that member again. Then it is slow
# once more, and somebody else waits for the partition.
name: cgrp.regained_is_nobodys
title: a partition returns to the member that was revoking it, and is then assigned to another
bug: cgrp.regained_is_nobodys
cluster:
  nodes: 3
  set: {offsets.topic.num.partitions: 1, group.consumer.min.heartbeat.interval.ms: 100, group.consumer.heartbeat.interval.ms: 300,
        group.consumer.assignment.interval.ms: 0}
workload: {rate: 50, topics: [{name: t, partitions: 2, replication: 3}]}
script:
  - member: {client: a, group: g, topics: [t], protocol: consumer, assignor: roundrobin, max_poll: 30s}
  - {wait: received(a) > 20, say: it reads and commits}
  - member: {client: a, polls: false}
  - member: {client: b, group: g, topics: [t], protocol: consumer, assignor: roundrobin}
  - run: 1500ms
  - member: {client: b, end: leave}
  - run: 500ms
  - member: {client: a, polls: true}
  - run: 1500ms
  - member: {client: a, polls: false}
  - member: {client: c, group: g, topics: [t], protocol: consumer, assignor: roundrobin}
  - run: 2s
  - member: {client: a, commit: {}}
  - member: {client: a, polls: true}
  - run: 1s
