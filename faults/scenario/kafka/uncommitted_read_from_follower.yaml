# KIP-392. A follower serves consumers records above the high watermark.
name: kafka.uncommitted_read_from_follower
title: consumers read from a follower with an uncommitted record, and both it and its leader die
property: inconsistent-offsets
cluster:
  nodes: 3
  set:
    process.roles: broker
    broker.session.timeout.ms: 3000
    broker.heartbeat.interval.ms: 500
    auto.leader.rebalance.enable: false
    replica.lag.time.max.ms: 60000
    ordeal.broker.suspicion.timeout.ms: 0
    replica.selector.class: org.apache.kafka.common.replica.RackAwareReplicaSelector
workload:
  idempotence: false
  racks: [r2]
  topics: [{name: t, partitions: 1, replication: 3, configs: {min.insync.replicas: "1"}}]
script:
  - clients: off
  - let: {first: 1, second: 2, third: 3}
  - move: {partition: t/0, to: "{first, second, third}", first: first}
  - elect: {partition: t/0}
  - {wait: "leads(first, t/0)", message: the leader is in another rack than the consumer}
  - delay: {as: redirected, api: Fetch, from: clients, to: second, by: 1ms, count: 1000}
  - send: {topic: t, count: 3}
  - {wait: "acked() == 3 and leads(first, t/0)", message: the preferred replica has acknowledged three records}
  - {wait: "held(redirected) > 0 and consumed() == 3", message: the consumer reads from the follower}
  - release: redirected
  - hold: {as: short, api: Fetch, reply: true, from: first, to: third, count: 1000}
  - send: {topic: t, within: 1s, wait: false}
  - {wait: "end(second, t/0) == 4 and end(third, t/0) == 3", message: one replica lacks the uncommitted record}
  - run: 1s  # the producer stops retrying
  - delay: {as: polls, api: Fetch, from: clients, to: second, by: 1ms, count: 1000}
  - {wait: "held(polls) >= 3 or consumed() > 3", message: it has fetched since}
  - hold: {as: stalled, api: Fetch, from: third, to: second, count: 1000}
  - kill: "{first, second}"
  - {wait: "leads(third, t/0) and end(third, t/0) == 3", message: the shorter replica leads}
  - heal_all: true
  - send: {topic: t, count: 3}
