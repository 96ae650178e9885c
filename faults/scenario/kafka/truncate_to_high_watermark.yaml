# KAFKA-1211, KIP-101. Without leader epochs, a follower truncates to its own high watermark, which lags behind the leader's.
name: kafka.truncate_to_high_watermark
title: a follower truncates an acknowledged record, and is elected before it has fetched it again
property: lost-write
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
  request_timeout_ms: 30000
  topics: [{name: t, partitions: 1, replication: 3, configs: {min.insync.replicas: "1"}}]
script:
  - clients: off
  - let: {first: "replicas(t/0)[0]", second: "replicas(t/0)[1]", third: "replicas(t/0)[2]"}
  - send: {topic: t, count: 3}
  - {wait: "acked() == 3 and leads(first, t/0)", message: the preferred replica has acknowledged three records}
  - hold: {as: paused, api: Fetch, from: "{second, third}", to: first, count: 1000}
  - {wait: "held(paused) >= 2", message: no follower has a fetch in progress}
  - send: {topic: t, within: 30s, wait: false}
  - {wait: "end(first, t/0) == 4", message: the leader has appended a fourth record}
  - hold: {as: watermark, api: Fetch, reply: true, from: first, to: "{second, third}", skip: 1, count: 1000}
  - release: paused
  - {wait: "acked() == 4 and all(x in {second, third}: hw(x, t/0) == 3)", message: no follower has learned that the record is committed}
  - hold: {as: refetch, api: Fetch, from: third, to: second, count: 1000}
  - kill: first
  - {wait: "leader(t/0) == second and held(refetch) > 0", message: the third replica follows the second}
  - kill: second
  - {wait: "leads(third, t/0)", message: the third replica leads}
  - heal_all: true
  - send: {topic: t, count: 5}
