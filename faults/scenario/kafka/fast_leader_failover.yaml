# KAFKA-6361, KIP-279. A leader that does not know the follower's last epoch returns the start of the next one, so the
# follower keeps divergent records.
name: kafka.fast_leader_failover
title: a replica is elected before it has followed the previous leader, whose records it lacks
property: inconsistent-offsets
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
  - let: {first: "replicas(t/0)[0]", second: "replicas(t/0)[1]", third: "replicas(t/0)[2]"}
  - send: {topic: t, count: 3}
  - {wait: "acked() == 3 and leads(first, t/0)", message: the preferred replica has acknowledged three records}
  - hold: {as: short, api: Fetch, reply: true, from: first, to: second, count: 1000}
  - send: {topic: t, within: 1s, wait: false}
  - {wait: "end(third, t/0) == 4 and end(second, t/0) == 3", message: one replica lacks the uncommitted record}
  - run: 1s  # the producer stops retrying
  - {net.message: {from: third, to: second}, params: {action: hold, api: OffsetForLeaderEpoch, count: 1000}}
  - {net.message: {from: third, to: second}, params: {action: hold, api: Fetch, count: 1000}}
  - kill: first
  - {wait: "leads(second, t/0)", message: the second replica leads}
  - send: {topic: t, within: 1s, wait: false}
  - {wait: "end(second, t/0) == 4 and end(third, t/0) == 4", message: the logs have diverged}
  - run: 1s  # the producer stops retrying
  - isolate: {node: second, listener: control}
  - {wait: "leads(third, t/0)", message: the third replica leads}
  - cut: {from: second, to: clients}
  - repeat: {times: 2, do: [{send: {topic: t}}]}
  - {wait: "acked() == 5 and consumed() >= 6", message: its records have been consumed}
  - heal_all: true
  - {wait: "second in isr(t/0)", message: the second replica has rejoined}
  - isolate: {node: third, listener: control}
  - {wait: "leads(second, t/0)", message: it leads again}
