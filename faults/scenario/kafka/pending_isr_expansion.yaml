# KIP-497, KAFKA-12686. The high watermark does not wait for a replica that the leader has proposed for the ISR.
name: kafka.pending_isr_expansion
title: a record is written while an ISR proposal is in flight, and the new member is elected
property: lost-write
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
  topics: [{name: t, partitions: 1, replication: 2, configs: {min.insync.replicas: "1"}}]
script:
  - clients: off
  - let: {first: "replicas(t/0)[0]", joiner: "replicas(t/0)[1]"}
  - send: {topic: t, count: 3}
  - {wait: "acked() == 3 and leads(first, t/0)", message: the preferred replica has acknowledged three records}
  - hold: {as: proposal, api: AlterPartition, from: first, count: 1000}
  - isolate: {node: joiner, listener: control}
  - {wait: "not (joiner in isr(t/0))", message: a follower is fenced}
  - rejoin: {node: joiner, listener: control}
  - {wait: "held(proposal) > 0 and not fenced(joiner)", message: the leader proposes it for the ISR}
  - hold: {as: short, api: Fetch, reply: true, from: first, to: joiner, count: 1000}
  - send: {topic: t, within: 1s, wait: false}
  - {wait: "end(first, t/0) == 4 and end(joiner, t/0) == 3", message: it lacks the next record}
  - run: 1s  # the producer stops retrying
  - {wait: "hw(first, t/0) < 4 or acked() == 4", message: the record is acknowledged if it is committed}
  - release: proposal
  - {wait: "joiner in isr(t/0)", message: it has joined}
  - kill: first
  - {wait: "leads(joiner, t/0)", message: it leads}
  - heal_all: true
  - send: {topic: t, count: 3}
