# KAFKA-3919, KIP-101: a replica resumes at its log end without validating it. KAFKA-10432: its rebuilt epoch history omits epoch 0.
name: kafka.divergent_former_leader
title: a leader restarts with an uncommitted record at an offset that its successor has reused, and leads again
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
  - let: {first: "replicas(t/0)[0]", second: "replicas(t/0)[1]"}
  - send: {topic: t, count: 3}
  - {wait: "acked() == 3 and leads(first, t/0)", message: the preferred replica has acknowledged three records}
  - hold: {as: short, api: Fetch, reply: true, from: first, to: second, count: 1000}
  - send: {topic: t, within: 1s, wait: false}
  - {wait: "end(first, t/0) == 4 and end(second, t/0) == 3", message: one replica lacks the uncommitted record}
  - run: 1s  # the producer stops retrying
  - kill: first
  - {wait: "leads(second, t/0)", message: the second replica leads}
  - repeat: {times: 3, do: [{send: {topic: t}}]}
  - {wait: "acked() == 6 and end(second, t/0) == 6", message: it has acknowledged other records at these offsets}
  - heal_all: true
  - start: first
  - {wait: "first in isr(t/0)", message: the first leader has rejoined}
  - isolate: {node: second, listener: control}
  - {wait: "leads(first, t/0)", message: it leads again}
