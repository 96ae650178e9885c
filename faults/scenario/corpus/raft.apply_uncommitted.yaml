# F8 (Redpanda 1aaf98fce8): the controller is cut off and fences the others, which nobody hears of. Then another leads.
name: raft.apply_uncommitted
title: a leader's unreplicated entries are overwritten by its successor
bug: raft.apply_uncommitted
cluster:
  nodes: 3
  set: {controller.quorum.fetch.timeout.ms: 4000}
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 2s
  - let: {old: controller()}
  - let: {before: raft_end(old)}
  - isolate: {node: old, listener: control}
  - {wait: "any(n in nodes() - {old}: raft_leader(n) == n)", within: 10s, say: another leader is elected}
  - {wait: "raft_end(old) > before", within: 10s, say: the first leader continued to write alone}
  - run: 500ms
  - heal_all: true
  - run: 3s
