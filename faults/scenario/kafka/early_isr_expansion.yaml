# KAFKA-7128. A new leader admits a replica that has reached its high watermark, which lags behind the committed records.
name: kafka.early_isr_expansion
title: a new leader admits a replica that lacks an acknowledged record, and dies
property: lost-write
cluster:
  nodes: 4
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
  topics: [{name: t, partitions: 1, replication: 4, configs: {min.insync.replicas: "1"}}]
script:
  - clients: off
  - let: {first: "replicas(t/0)[0]", second: "replicas(t/0)[1]", lacking: "replicas(t/0)[2]", slow: "replicas(t/0)[3]"}
  - if: controller() == lacking  # with ZooKeeper, a new controller leaves brokers in the ISR that were gone before its election
    then:
      - isolate: {node: lacking, listener: control}
      - {wait: "controller() != lacking and controller() != 0", message: another broker is the controller}
      - rejoin: {node: lacking, listener: control}
      - {wait: "not fenced(lacking) and whole()", message: it has registered again}
  - send: {topic: t, count: 3}
  - {wait: "acked() == 3 and leads(first, t/0)", message: the preferred replica has acknowledged three records}
  - hold: {as: copy, api: Fetch, from: lacking, to: "{first, second}", count: 1000}
  - isolate: {node: lacking, listener: control}
  - {wait: "not (lacking in isr(t/0))", message: one replica has left the ISR}
  - run: 1s  # with ZooKeeper, the followers fetch anew in the next epoch
  - hold: {as: paused, api: Fetch, from: "{second, slow}", to: first, count: 1000}
  - {wait: "held(paused) >= 2", message: no follower has a fetch in progress}
  - send: {topic: t, within: 30s, wait: false}
  - {wait: "end(first, t/0) == 4", message: the leader has appended a fourth record}
  - hold: {as: watermark, api: Fetch, reply: true, from: first, to: "{second, slow}", skip: 1, count: 1000}
  - release: paused
  - {wait: "acked() == 4 and all(x in {second, slow}: hw(x, t/0) == 3)", message: no follower has learned that the record is committed}
  - hold: {as: stalled, api: Fetch, from: slow, to: second, count: 1000}
  - kill: first
  - {wait: "leads(second, t/0)", message: the second replica leads}
  - hold: {as: response, api: Fetch, reply: true, from: second, to: lacking, count: 1000}
  - rejoin: {node: lacking, listener: control}
  - {wait: "not fenced(lacking) and follows(lacking, t/0) == second", message: the incomplete replica follows it}
  - run: 1s  # the leader learns that it is registered
  - {expect: "end(lacking, t/0) == 3 and hw(second, t/0) < 4", message: it has reached the leader's high watermark}
  - hold: {as: shrink, api: AlterPartition, from: second, skip: 1, count: 1000}  # it must not be removed again
  - release: copy
  - {wait: "held(response) > 0", message: the leader has handled its fetch}
  - run: 1s  # a faulty leader adds it to the ISR
  - kill: second
  - {wait: "leads(lacking, t/0) or leads(slow, t/0)", message: a third leader is elected}
  - heal_all: true
  - send: {topic: t, count: 5}
