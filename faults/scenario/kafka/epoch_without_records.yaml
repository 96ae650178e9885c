# KAFKA-7415. A leader records an epoch only with its first record. It cannot say where a later epoch than that ends, so the
# follower falls back to its high watermark.
name: kafka.epoch_without_records
title: a follower has records of an epoch that the new leader never saw, and is elected right after it truncates
cluster:
  nodes: 4
  set:
    zookeeper.session.timeout.ms: 3000
    auto.leader.rebalance.enable: false
    replica.lag.time.max.ms: 60000
    replica.fetch.wait.max.ms: 20000  # a follower learns the high watermark only from its next response
    min.insync.replicas: 1
workload: {rate: 20, idempotence: false, request_timeout_ms: 60000, delivery_timeout_ms: 60000, topics: [{name: t, partitions: 1, replication: 4}]}
script:
  - clients: off
  - let: {first: "replicas(t/0)[0]", second: "replicas(t/0)[1]", third: "replicas(t/0)[2]", fourth: "replicas(t/0)[3]"}
  - if: controller() == fourth  # a new controller leaves brokers in the ISR that were gone before its election
    then:
      - cut: {from: fourth, to: zookeeper}
      - {wait: "controller() != fourth and controller() != 0", message: another broker is the controller}
      - heal: {from: fourth, to: zookeeper}
      - run: 5s  # it registers again
  - send: {topic: t, count: 3}
  - let: {before: acked()}
  - hold: {as: old_epoch, api: Fetch, reply: true, from: first, to: second}
  - send: {topic: t, within: 50s, wait: false}
  - {wait: "held(old_epoch) > 0", message: a record is on its way to the second replica}
  - let: {pending: "end(first, t/0)", old: epoch(t/0)}
  - kill: fourth
  - {wait: "epoch(t/0) > old", message: the leader epoch has increased}
  - run: 1s
  - clients: on
  - {wait: "end(third, t/0) > pending + 1", message: the third replica has records of the new epoch}
  - clients: off
  - hold: {as: new_epoch, api: Fetch, reply: true, from: first, to: "{second, third}", count: 1000}
  - release: old_epoch
  - {wait: "acked() > before", message: the record of the old epoch is acknowledged}
  - hold: {as: refetch, api: Fetch, from: third, to: second, count: 1000}
  - cut: {from: second, to: clients}  # a retried record would give its epoch a start offset
  - kill: first
  - {wait: "leader(t/0) == second and held(refetch) > 0", message: the third replica follows the second}
  - kill: second
  - {wait: "leads(third, t/0)", message: the third replica leads}
  - heal_all: true
  - send: {topic: t, count: 5}
