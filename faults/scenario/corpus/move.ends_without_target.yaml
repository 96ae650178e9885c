# A23 (KAFKA-15665): of three replicas one is down, and another is to go. The move has to wait for the first: else what two
# replicas were promised to hold is on one.
name: move.ends_without_target
title: a replica is removed while another one is down
bug: move.ends_without_target
cluster:
  nodes: 5
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 2s
  - let: {dead: "replicas(t/0)[1]", leaving: "replicas(t/0)[2]"}
  - kill: dead
  - {wait: "not (dead in isr(t/0))", say: one replica is out of sync}
  - run: 2s
  - move: {partition: t/0, to: "replicas(t/0) - {leaving}"}
  - run: 2s
  - start: dead
  - {wait: "not (leaving in replicas(t/0))", say: the reassignment has ended}
  - run: 1s
