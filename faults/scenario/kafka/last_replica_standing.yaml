# KIP-966. The last in-sync replica is elected again although a power failure has cost it committed records.
name: kafka.last_replica_standing
title: the ISR shrinks to the leader, which then loses power
cluster:
  nodes: 2
  set:
    broker.session.timeout.ms: 4000
    broker.heartbeat.interval.ms: 500
    auto.leader.rebalance.enable: false
    log.flush.interval.messages: 9223372036854775807
    min.insync.replicas: 2
workload: {rate: 20, idempotence: false, topics: [{name: t, partitions: 1, replication: 2}]}
script:
  - clients: off
  - let: {last: leader(t/0), other: "followers(t/0)[0]"}
  - send: {topic: t, count: 10}
  - cut: {from: last, to: other}
  - send: {topic: t, within: 500ms}  # a follower lags only if there is a record to fetch
  - {wait: "isr(t/0) == {last}", message: the follower has left the ISR}
  - power_cut: last
  - start: last
  - {wait: "serving(last) and leader(t/0) != 0 and not fenced(last)", within: 30s, message: the partition has a leader again}
