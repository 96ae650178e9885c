# KIP-966. The last in-sync replica is elected again although a power failure has cost it committed records.
name: kafka.last_replica_standing
title: the ISR shrinks to the leader, which then loses power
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
    log.flush.interval.messages: 9223372036854775807
workload:
  idempotence: false
  topics: [{name: t, partitions: 1, replication: 2, configs: {min.insync.replicas: "2"}}]
script:
  - clients: off
  - let: {first: "replicas(t/0)[0]", second: "replicas(t/0)[1]"}
  - send: {topic: t, count: 3}
  - {wait: "acked() == 3 and leads(first, t/0)", message: the preferred replica has acknowledged three records}
  - isolate: {node: second}
  - {wait: "isr(t/0) == {first}", message: the follower has left the ISR}
  - power_cut: first
  - start: first
  - {wait: "serving(first) and not fenced(first)", message: it has registered again}
  - {wait: "end(first, t/0) in {0, 1, 2}", within: 2s, message: it has lost committed records}
  - run: 1s  # a faulty controller elects it
  - rejoin: {node: second}
  - {wait: "leader(t/0) != 0 and not fenced(second)", message: the partition has a leader again}
