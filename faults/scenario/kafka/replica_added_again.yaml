# A leader remembers the position of a removed replica, and admits it to the ISR when it returns empty.
name: kafka.replica_added_again
title: a replica is removed and added again, and its leader dies before it has copied anything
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
  - let: {first: "replicas(t/0)[0]", second: "replicas(t/0)[1]", returning: "replicas(t/0)[2]"}
  - send: {topic: t, count: 3}
  - {wait: "acked() == 3 and leads(first, t/0)", message: the preferred replica has acknowledged three records}
  - move: {partition: t/0, to: "{first, second}", first: first}
  - {wait: "not (returning in replicas(t/0)) and end(returning, t/0) < 0", message: one replica has been removed}
  - run: 1s  # its last fetch ends
  - hold: {as: copy, api: Fetch, reply: true, from: first, to: returning, count: 1000}
  - move: {partition: t/0, to: "{first, second, returning}", first: returning}
  - {wait: "held(copy) > 0 and end(returning, t/0) == 0", message: the leader has handled the fetch of the empty replica}
  - run: 1s  # a faulty leader adds it to the ISR
  - kill: first
  - {wait: "leader(t/0) in {second, returning}", message: another leader is elected}
  - heal_all: true
  - send: {topic: t, count: 5}
