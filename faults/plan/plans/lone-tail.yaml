name: lone-tail
description: >-
  A leader is isolated, appends records that no follower replicates, and is killed. After its restart it must truncate
  those records, although it never led or followed in another epoch. As the preferred replica, it soon becomes leader
  again.
min_faults: 2
workload: {partitions: 1, rate: 200, value_size: 200, linger_ms: 0, idempotence: false, max_in_flight: 100, delivery_timeout_ms: 1000, librdkafka: {batch.num.messages: 1}}
cluster:
  config: {replica.lag.time.max.ms: 30000, leader.imbalance.check.interval.seconds: 3}
steps:
  - id: cut
    when: 5s
    do: net.partition
    on: leader(t/0)
    params: {shape: brokers-not-clients}
    hold: 4s
    required: true
  - id: dead
    when: {after: cut, phase: begin, delay: 800ms}
    do: proc.kill
    on: leader(t/0)
    hold: 6s
    required: true
