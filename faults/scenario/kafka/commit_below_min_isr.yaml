# KIP-966, KAFKA-15583. The high watermark advances although the ISR is below its minimum, so an eligible replica lacks a
# consumed record.
name: kafka.commit_below_min_isr
title: the ISR shrinks to the leader while a record is uncommitted, and the former follower is elected
property: inconsistent-offsets
cluster:
  nodes: 2
  set:
    process.roles: broker
    broker.session.timeout.ms: 3000
    broker.heartbeat.interval.ms: 500
    auto.leader.rebalance.enable: false
    replica.lag.time.max.ms: 60000
    ordeal.broker.suspicion.timeout.ms: 0
workload:
  idempotence: false
  topics: [{name: t, partitions: 1, replication: 2, configs: {min.insync.replicas: "2"}}]
script:
  - clients: off
  - let: {first: "replicas(t/0)[0]", second: "replicas(t/0)[1]"}
  - send: {topic: t, count: 3}
  - {wait: "acked() == 3 and leads(first, t/0)", message: the preferred replica has acknowledged three records}
  - hold: {as: short, api: Fetch, reply: true, from: first, to: second, count: 1000}
  - send: {topic: t, within: 1s, wait: false}
  - {wait: "end(first, t/0) == 4 and end(second, t/0) == 3", message: one replica lacks the uncommitted record}
  - run: 1s  # the producer stops retrying
  - isolate: {node: second, listener: control}
  - {wait: "isr(t/0) == {first}", message: the follower has left the ISR}
  - delay: {as: polls, api: Fetch, from: clients, to: first, by: 1ms, count: 1000}
  - {wait: "held(polls) >= 3 or consumed() > 3", message: a consumer has fetched since}
  - kill: first
  - rejoin: {node: second, listener: control}
  - {wait: "leads(second, t/0) and end(second, t/0) == 3", message: the eligible replica leads}
  - heal_all: true
  - start: first
  - {wait: whole(), message: the ISR is complete}
  - send: {topic: t, count: 3}
