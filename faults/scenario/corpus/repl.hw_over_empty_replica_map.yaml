# A18b (KAFKA-10301): a new leader holds records that the other member of its ISR has not got. Before it has heard of
# that member nothing of them is committed; it dies, and the other one leads.
name: repl.hw_over_empty_replica_map
title: a new leader has unreplicated records and dies
bug: repl.hw_over_empty_replica_map
cluster:
  nodes: 5
  set: {replica.lag.time.max.ms: 60000}
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 2s
  - let: {old: "replicas(t/0)[0]", next: "replicas(t/0)[1]", shorter: "replicas(t/0)[2]"}
  - {expect: leader(t/0) == old, say: the preferred replica leads}
  - cut: {from: shorter, to: "{old, next}", listener: replication}
  - {wait: "end(next, t/0) > end(shorter, t/0) + 5", within: 5s, say: one follower has records that the other lacks}
  - kill: old
  - {wait: "leads(next, t/0)", say: the longer one leads}
  - run: 1s
  - kill: next
  - {wait: "leads(shorter, t/0)", say: the shorter one leads}
  - heal_all: true
  - run: 1s
  - start: "{old, next}"
  - run: 2s
