# B12 (KAFKA-13598, KIP-679): the documented default did not take effect. Replies are lost, and the client sends again.
name: cli.idempotence_off_silently
title: the leader's responses to clients are dropped for a while
bug: cli.idempotence_off_silently
cluster:
  nodes: 3
  set: {replica.lag.time.max.ms: 30000}
workload: {rate: 50, linger_ms: 0, request_timeout_ms: 1000, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 1s
  - let: {first: leader(t/0)}
  - cut: {from: first, to: clients, listener: client, one_way: true}
  - run: 1500ms
  - reset: {from: first, to: clients, listener: client}
  - heal_all: true
  - run: 2s
