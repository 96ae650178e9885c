# KAFKA-7164. A follower skips truncation if the leader is the same as before, although it has missed leader epochs.
name: kafka.missed_leader_epoch
title: leadership moves away and back while a follower is disconnected from the controller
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
  - let: {first: "replicas(t/0)[0]", second: "replicas(t/0)[1]", zombie: "replicas(t/0)[2]"}
  - send: {topic: t, count: 3}
  - {wait: "acked() == 3 and leads(first, t/0)", message: the preferred replica has acknowledged three records}
  - hold: {as: short, api: Fetch, reply: true, from: first, to: second, count: 1000}
  - send: {topic: t, within: 1s, wait: false}
  - {wait: "end(zombie, t/0) == 4 and end(second, t/0) == 3", message: one replica lacks the uncommitted record}
  - run: 1s  # the producer stops retrying
  - hold: {as: stale, api: Fetch, from: zombie, to: first, count: 1000}
  - isolate: {node: zombie, listener: control}  # while it is registered, the controller would send it the next election
  - {wait: "fenced(zombie) and held(stale) > 0", message: the follower's session has expired}
  - run: 1s  # a controller of 2.1.0 that loses its session while it handles that failure never registers again
  - isolate: {node: first, listener: control}
  - {wait: "isr(t/0) == {second} and leads(second, t/0)", message: the second replica leads alone}
  - release: short
  - rejoin: {node: first, listener: control}
  - {wait: "first in isr(t/0)", message: the first leader has truncated and rejoined}
  - repeat: {times: 4, do: [{send: {topic: t}}]}
  - {wait: "acked() == 7 and end(first, t/0) == 7", message: other records are acknowledged at these offsets}
  - isolate: {node: second, listener: control}
  - {wait: "leader(t/0) == first and leads(first, t/0)", message: the first replica leads again}
  - {expect: "end(zombie, t/0) == 4", message: the follower still has its uncommitted record}
  - {net.message: {to: zombie}, params: {action: delay, by: 1ms, api: LeaderAndIsr, count: 1000}, as: notified}
  - rejoin: {node: zombie, listener: control}
  - wait: "held(notified) > 0 or (epoch(t/0) > 0 and epoch_of(zombie, t/0) == epoch(t/0))"
    message: the follower is sent the current epoch
  - run: 1s
  - release: stale
  - {wait: "not fenced(zombie) and zombie in isr(t/0)", message: the follower has rejoined}
  - isolate: {node: first, listener: control}
  - {wait: "leads(zombie, t/0)", message: the follower leads}
