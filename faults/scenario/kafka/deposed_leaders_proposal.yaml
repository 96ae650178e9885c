# KAFKA-6082, KIP-570. The controller accepts the ISR proposal of a leader that it has since replaced.
name: kafka.deposed_leaders_proposal
title: a leader's ISR proposal arrives after its successor has acknowledged records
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
  topics: [{name: t, partitions: 1, replication: 3, configs: {min.insync.replicas: "1"}}]
script:
  - clients: off
  - let: {first: "replicas(t/0)[0]", second: "replicas(t/0)[1]", joiner: "replicas(t/0)[2]"}
  - send: {topic: t, count: 3}
  - {wait: "acked() == 3 and leads(first, t/0)", message: the preferred replica has acknowledged three records}
  - hold: {as: proposal, api: AlterPartition, from: first, count: 1000}
  - isolate: {node: joiner, listener: control}
  - {wait: "not (joiner in isr(t/0))", message: one follower is fenced}
  - rejoin: {node: joiner, listener: control}
  - {wait: "held(proposal) > 0 and not fenced(joiner)", message: the leader proposes it for the ISR}
  - hold: {as: stalled, api: Fetch, from: "{first, joiner}", to: second, count: 1000}
  - hold: {as: heartbeats, api: BrokerHeartbeat, from: first, count: 1000}
  - {wait: "leads(second, t/0) and isr(t/0) == {second}", message: its successor leads alone}
  - release: heartbeats
  # Until then, the client could append the same records at both leaders, and none would be lost.
  - {wait: "not leads(first, t/0)", message: the deposed leader has resigned}
  - send: {topic: t, count: 3}
  - {wait: "acked() == 6 and not fenced(first)", message: it has acknowledged records that the others lack}
  - delay: {as: response, api: AlterPartition, reply: true, from: controller(), to: first, by: 1ms, count: 1000}
  - {expect: "isr(t/0) == {second} and not fenced(joiner)", message: only its epoch is against the proposal}
  - release: proposal
  - {wait: "held(response) > 0", message: the controller has handled the proposal}
  - run: 1s
  - if: first in isr(t/0) and leader(t/0) == second
    then:
      - isolate: {node: second, listener: control}
      - {wait: "leader(t/0) in {first, joiner}", message: an incomplete replica leads}
