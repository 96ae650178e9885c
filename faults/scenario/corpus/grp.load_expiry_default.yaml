# D1 (KAFKA-8069): nobody is in the group any more; its offsets stay for a week. Another broker takes it over.
name: grp.load_expiry_default
title: the group's last member leaves, and then its coordinator dies
bug: grp.load_expiry_default
cluster:
  nodes: 3
  set: {offsets.topic.num.partitions: 1, group.initial.rebalance.delay.ms: 0, offsets.retention.check.interval.ms: 500}
workload: {rate: 50, topics: [{name: t, partitions: 2, replication: 3}]}
script:
  - member: {client: a, group: g, topics: [t]}
  - {wait: received(a) > 20, say: it reads and commits}
  - member: {client: a, end: leave}
  - let: {old: "leader('__consumer_offsets'/0)"}
  - kill: old
  - {wait: "leader('__consumer_offsets'/0) != old and leader('__consumer_offsets'/0) != 0", say: another coordinator takes over}
  - run: 2s
