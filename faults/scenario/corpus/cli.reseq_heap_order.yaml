# B5 (KAFKA-8483, KAFKA-8484): a producer's batches are refused for so long that the oldest is given up. That leaves a gap
# in the sequences, so the others are numbered anew, under a new epoch.
name: cli.reseq_heap_order
title: writes are rejected until the oldest batch expires, and the rest are renumbered
bug: cli.reseq_heap_order
cluster: {nodes: 3}
workload:
  rate: 100
  producers: 1
  linger_ms: 0
  delivery_timeout_ms: 1500
  topics: [{name: t, partitions: 1, replication: 3, configs: {min.insync.replicas: 3}}]
script:
  - run: 500ms
  - clients: off
  - run: 200ms
  - let: {one: "followers(t/0)[0]"}
  - kill: one
  - {wait: "not one in isr(t/0)", say: too few replicas are in sync for writes}
  - clients: on
  - run: 3s
  - start: one
  - run: 2s
