# D5 (KAFKA-9823, KAFKA-8104): a second member joins; the first one has a commit left from the generation before.
name: grp.accept_old_generation_commit
title: a member commits with the previous generation
bug: grp.accept_old_generation_commit
cluster:
  nodes: 3
  set: {offsets.topic.num.partitions: 1, group.initial.rebalance.delay.ms: 0}
workload: {rate: 50, topics: [{name: t, partitions: 2, replication: 3}]}
script:
  - member: {client: a, group: g, topics: [t]}
  - {wait: received(a) > 20, say: it reads and commits}
  - let: {before: generation(a)}
  - member: {client: b, group: g, topics: [t]}
  - {wait: owned(a) == 1 and owned(b) == 1, say: the members share the partitions}
  - run: 1s
  - member: {client: a, commit: {t/0: 1}, generation: before}
  - run: 500ms
