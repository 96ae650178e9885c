# F5 (KAFKA-15489): the controller speaks to no other voter any more, yet its brokers' clients still reach it.
name: raft.no_check_quorum
title: the controller is isolated from the other voters
bug: raft.no_check_quorum
cluster: {nodes: 3}
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 2s
  - let: {old: controller()}
  - isolate: {node: old, listener: control}
  - {wait: "any(n in nodes() - {old}: raft_leader(n) == n)", within: 10s, say: another leader is elected}
  - run: 8s
  - heal_all: true
  - run: 2s
