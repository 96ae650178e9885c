# KAFKA-2334, KIP-207. A new leader returns its high watermark as the end offset, although the old leader has returned a higher one.
name: kafka.end_offset_of_new_leader
title: a new leader is queried for the end offset before any follower has fetched from it
property: end-offset-regression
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
  list_end_interval_ms: 50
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
  - delay: {as: before, api: ListOffsets, from: clients, to: first, by: 1ms, count: 1000}
  - {wait: "held(before) >= 3", message: a client has got the end offset}
  - hold: {as: stalled, api: Fetch, from: third, to: second, count: 1000}
  - kill: first
  - {wait: "leads(second, t/0)", message: the second replica leads}
  - delay: {as: after, api: ListOffsets, from: clients, to: second, by: 1ms, count: 1000}
  - {wait: "held(after) >= 3 and hw(second, t/0) < 4", message: the client has queried it too}
