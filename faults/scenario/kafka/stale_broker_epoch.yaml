# KAFKA-14139, KIP-903. The controller accepts an ISR proposal that describes an earlier incarnation of the joining broker.
# It needs a dedicated controller (--metadata-nodes 1), so that the proposal crosses the network.
name: kafka.stale_broker_epoch
title: a joining replica loses its disk, and its ISR proposal arrives after it has registered again
cluster:
  nodes: 2
  set:
    broker.session.timeout.ms: 4000
    broker.heartbeat.interval.ms: 500
    auto.leader.rebalance.enable: false
    replica.lag.time.max.ms: 60000
    min.insync.replicas: 2
workload: {rate: 20, idempotence: false, topics: [{name: t, partitions: 1, replication: 2}]}
script:
  - clients: off
  - let: {first: leader(t/0), joiner: "followers(t/0)[0]"}
  - send: {topic: t, count: 10}
  - hold: {as: proposal, api: AlterPartition, from: first, count: 1000}
  - isolate: {node: joiner, listener: control}
  - {wait: "isr(t/0) == {first}", message: the follower is fenced}
  - rejoin: {node: joiner, listener: control}
  - {wait: "held(proposal) > 0", message: the leader proposes it for the ISR}
  - cut: {from: joiner, to: first}
  - kill: joiner
  - disk: {node: joiner, fault: wipe}
  - {wait: fenced(joiner), message: its session has expired}
  - start: joiner
  - {wait: "serving(joiner) and not fenced(joiner)", message: it has registered again}
  - release: proposal
  - run: 3s
  - isolate: {node: first, listener: control}
  - run: 8s  # the leader is fenced
