# KAFKA-14139, KIP-903. The controller accepts an ISR proposal that describes an earlier incarnation of the joining broker.
# A third replica keeps the ISR at its minimum. Otherwise the joiner would leave the ELR, and that would outdate the proposal.
name: kafka.stale_broker_epoch
title: a joining replica loses its disk, and its ISR proposal arrives after it has registered again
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
  topics: [{name: t, partitions: 1, replication: 3, configs: {min.insync.replicas: "2"}}]
script:
  - clients: off
  - let: {first: "replicas(t/0)[0]", joiner: "replicas(t/0)[1]", third: "replicas(t/0)[2]"}
  - send: {topic: t, count: 3}
  - {wait: "acked() == 3 and leads(first, t/0)", message: the preferred replica has acknowledged three records}
  - hold: {as: proposal, api: AlterPartition, from: first, count: 1000}
  - isolate: {node: joiner, listener: control}
  - {wait: "not (joiner in isr(t/0))", message: a follower is fenced}
  - rejoin: {node: joiner, listener: control}
  - {wait: "held(proposal) > 0 and not fenced(joiner)", message: the leader proposes it for the ISR}
  - cut: {from: joiner, to: "{first, third}"}
  - kill: joiner
  - disk: {node: joiner, fault: wipe}
  - {wait: fenced(joiner), message: its session has expired}
  - start: joiner
  - {wait: "serving(joiner) and not fenced(joiner)", message: it has registered again}
  - delay: {as: response, api: AlterPartition, reply: true, from: controller(), to: first, by: 1ms, count: 1000}
  - release: proposal
  - {wait: "held(response) > 0", message: the controller has handled the proposal}
  - run: 1s
  - if: joiner in isr(t/0)
    then:
      - isolate: {node: first, listener: control}
      - {wait: "leads(joiner, t/0)", message: the empty replica leads}
