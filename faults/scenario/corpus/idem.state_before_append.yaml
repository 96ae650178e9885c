# B10 (KAFKA-6683): batches are refused while the leader has too few replicas, and sent again when it has enough.
name: idem.state_before_append
title: a leader temporarily has too few in-sync replicas
bug: idem.state_before_append
cluster:
  nodes: 2
  set: {min.insync.replicas: 2, replica.lag.time.max.ms: 1000}
workload: {rate: 40, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 2}]}
script:
  - run: 500ms
  - cut: {from: n1, to: n2, listener: replication}
  - {wait: "size(isr(t/0)) == 1", within: 10s, say: the leader is alone}
  - {send: {topic: t, partition: 0, count: 3, within: 20s, wait: false}}
  - run: 500ms
  - heal_all: true
  - {wait: whole()}
  - run: 1s
