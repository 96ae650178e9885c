# B1 (KAFKA-5494): batches are appended but their replies are lost; the client sends them again.
name: idem.dup_is_out_of_order
title: the leader's responses to clients are dropped for a while
bug: idem.dup_is_out_of_order
cluster:
  nodes: 3
  set: {replica.lag.time.max.ms: 30000}
workload: {rate: 50, linger_ms: 0, request_timeout_ms: 1000, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 2s
  - let: {first: leader(t/0)}
  - cut: {from: first, to: clients, listener: client, one_way: true}
  - run: 2500ms
  - reset: {from: first, to: clients, listener: client}
  - heal_all: true
  - run: 3s
