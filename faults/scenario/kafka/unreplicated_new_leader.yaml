# KAFKA-10301. A new leader computes its high watermark before it knows the position of any follower.
name: kafka.unreplicated_new_leader
title: a new leader has a record that its follower lacks, and dies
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
workload:
  idempotence: false
  topics: [{name: t, partitions: 1, replication: 3, configs: {min.insync.replicas: "1"}}]
script:
  - clients: off
  - let: {first: "replicas(t/0)[0]", second: "replicas(t/0)[1]", third: "replicas(t/0)[2]"}
  - send: {topic: t, count: 3}
  - {wait: "acked() == 3 and leads(first, t/0)", message: the preferred replica has acknowledged three records}
  - hold: {as: short, api: Fetch, reply: true, from: first, to: third, count: 1000}
  - send: {topic: t, within: 1s, wait: false}
  - {wait: "end(second, t/0) == 4 and end(third, t/0) == 3", message: one replica lacks the uncommitted record}
  - run: 1s  # the producer stops retrying
  - hold: {as: stalled, api: Fetch, from: third, to: second, count: 1000}
  - kill: first
  - {wait: "leads(second, t/0)", message: the longer replica leads}
  - delay: {as: polls, api: Fetch, from: clients, to: second, by: 1ms, count: 1000}
  - {wait: "held(polls) >= 3 or consumed() > 3", message: a consumer has fetched from it}
  - kill: second
  - {wait: "leads(third, t/0) and end(third, t/0) == 3", message: the shorter replica leads}
  - heal_all: true
  - send: {topic: t, count: 3}
