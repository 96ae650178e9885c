# C21: a consumer reads so many partitions that its commits are larger than the log of the offsets takes. It is told so each time, and
# goes on. Another group has the same coordinator, and must not notice.
name: coord.refusal_drops_shard
title: a group forms while another group's commits are too large for the log
bug: coord.refusal_drops_shard
cluster:
  nodes: 3
  set: {offsets.topic.num.partitions: 1, message.max.bytes: 1500}
workload: {rate: 100, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3}, {name: wide, partitions: 40, replication: 1}]}
script:
  - member: {client: a, group: small, topics: [t], polls: false}
  - member: {client: b, group: large, topics: [wide]}
  - {wait: received(b) > 100, within: 30s, say: the large group reads}
  - member: {client: a, polls: true}
  - run: 5s
