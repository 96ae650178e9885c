# D2 (KAFKA-13636, KIP-211): a group that reads has not committed for longer than unused offsets are kept. Then somebody
# joins, and a member keeps the round waiting.
name: grp.expire_while_rebalancing
title: a group with an old last commit has a long rebalance
bug: grp.expire_while_rebalancing
cluster:
  nodes: 3
  set: {offsets.topic.num.partitions: 1, group.initial.rebalance.delay.ms: 0, offsets.retention.minutes: 1, offsets.retention.check.interval.ms: 500}
workload: {rate: 20, topics: [{name: t, partitions: 2, replication: 3}]}
script:
  - member: {client: a, group: g, topics: [t], commits: false}
  - {wait: received(a) > 5, say: it reads}
  - member: {client: a, commit: {}}
  - run: 500ms
  - clock: {node: nodes(), offset: 2m}  # so much later
  - run: 1s
  - member: {client: a, polls: false}
  - member: {client: b, group: g, topics: [t], commits: false}
  - run: 3s
  - member: {client: a, polls: true}
  - {wait: owned(a) == 1 and owned(b) == 1, say: the rebalance ends}
