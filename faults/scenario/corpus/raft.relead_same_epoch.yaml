# F2 (KAFKA-10527): the controller's process dies and is back before anyone noticed. What it led it must not lead again.
name: raft.relead_same_epoch
title: the controller dies and restarts immediately
bug: raft.relead_same_epoch
cluster: {nodes: 3}
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 2s
  - let: {old: controller()}
  - power_cut: old
  - start: old
  - {wait: "controller() != 0 and serving(old)", within: 20s, say: a controller is elected after the restart}
  - run: 2s
