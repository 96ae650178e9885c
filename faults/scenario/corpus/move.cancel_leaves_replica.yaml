# A24 (KAFKA-13972): a move is cancelled while its new replica is still copying. That one has to go again.
name: move.cancel_leaves_replica
title: a reassignment is cancelled before its new replica is in sync
bug: move.cancel_leaves_replica
cluster:
  nodes: 4
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 2s
  - let: {old: leader(t/0), before: replicas(t/0), newcomer: nodes() - replicas(t/0)}
  - cut: {from: newcomer, to: old, listener: replication}
  - move: {partition: t/0, to: "(before | newcomer) - {old}"}
  - run: 1s
  - move: {partition: t/0}
  - {wait: "replicas(t/0) == before", say: the original replicas are restored}
  - heal_all: true
  - run: 2s
