# KAFKA-15665. A reassignment removes a replica although too few of the remaining ones are in sync.
name: kafka.reassignment_below_min_isr
title: a replica is removed while another one is out of sync
property: unsafe-move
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
  - let: {first: "replicas(t/0)[0]", absent: "replicas(t/0)[1]", leaving: "replicas(t/0)[2]"}
  - send: {topic: t, count: 3}
  - {wait: "acked() == 3 and leads(first, t/0)", message: the preferred replica has acknowledged three records}
  - isolate: {node: absent}
  - {wait: "not (absent in isr(t/0))", message: one replica is out of sync}
  - move: {partition: t/0, to: "{first, absent}", first: first}
  - run: 1s
  - rejoin: {node: absent}
  - {wait: "not (leaving in replicas(t/0))", message: the reassignment has ended}
