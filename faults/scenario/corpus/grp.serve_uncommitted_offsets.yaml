# D7 (KAFKA-16030, KAFKA-15910): the coordinator cannot reach its followers; a member commits; the coordinator dies.
name: grp.serve_uncommitted_offsets
title: a member commits to a coordinator that is isolated from its followers and then dies
bug: grp.serve_uncommitted_offsets
cluster:
  nodes: 3
  set: {offsets.topic.num.partitions: 1, group.initial.rebalance.delay.ms: 0, replica.lag.time.max.ms: 30000}
workload: {rate: 50, request_timeout_ms: 1000, topics: [{name: t, partitions: 2, replication: 3}]}
script:
  - member: {client: a, group: g, topics: [t], commits: false}
  - {wait: received(a) > 20, say: it reads}
  - member: {client: a, commit: {}}
  - let: {old: "leader('__consumer_offsets'/0)"}
  - cut: {from: old, to: "nodes() - {old}", listener: replication}
  - run: 300ms
  - {member: {client: a, commit: {t/0: 1}}, wait: false}
  - run: 300ms
  - kill: old
  - {wait: "leader('__consumer_offsets'/0) != old and leader('__consumer_offsets'/0) != 0", say: another coordinator takes over}
  - heal_all: true
  - run: 1s
