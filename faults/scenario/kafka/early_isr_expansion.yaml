# KAFKA-7128. A new leader admits a replica that has reached its high watermark, which lags behind the committed records.
name: kafka.early_isr_expansion
title: a new leader admits a replica that lacks an acknowledged record, and dies
cluster:
  nodes: 4
  set:
    zookeeper.session.timeout.ms: 3000
    auto.leader.rebalance.enable: false
    replica.lag.time.max.ms: 60000
    replica.fetch.wait.max.ms: 10000  # a follower learns the high watermark only from its next response
workload: {rate: 20, idempotence: false, topics: [{name: t, partitions: 1, replication: 4}]}
script:
  - clients: off
  - let: {first: "replicas(t/0)[0]", second: "replicas(t/0)[1]", lacking: "replicas(t/0)[2]", slow: "replicas(t/0)[3]"}
  - if: controller() == lacking  # a new controller leaves brokers in the ISR that were gone before its election
    then:
      - cut: {from: lacking, to: zookeeper}
      - {wait: "controller() != lacking and controller() != 0", message: another broker is the controller}
      - heal: {from: lacking, to: zookeeper}
      - run: 5s  # it registers again
  - send: {topic: t, count: 3}
  - drop: {api: Fetch, reply: true, to: lacking, count: 1000}
  - cut: {from: lacking, to: zookeeper}
  - {wait: "not (lacking in isr(t/0))", message: one replica has left the ISR}
  - send: {topic: t}
  - {wait: "hw(second, t/0) < hw(first, t/0)", within: 1s, message: the followers have not learned that the last record is committed}
  - hold: {as: stalled, api: Fetch, from: slow, to: second, count: 1000}
  - kill: first
  - {wait: "leads(second, t/0)", message: the second replica leads}
  - heal: {from: lacking, to: zookeeper}
  - {wait: "follows(lacking, t/0) == second", message: the incomplete replica follows it}
  - run: 3s  # it fetches, and the response is lost
  - kill: second
  - {wait: "leads(lacking, t/0) or leads(slow, t/0)", message: a third leader is elected}
  - heal_all: true
  - send: {topic: t, count: 5}
