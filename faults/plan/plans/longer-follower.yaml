name: longer-follower
description: >-
  The preferred replica takes leadership back from a replica with a long unreplicated log tail. The old leader must
  truncate its log where the two diverge, and the new leader is killed as soon as it does. Truncating too much, or
  counting the tail as replication progress, loses records.
min_faults: 3
workload: {partitions: 1, rf: 2, rate: 4000, value_size: 1000, idempotence: false, max_in_flight: 100, delivery_timeout_ms: 4000}
cluster:
  nodes: 3
  min_isr: 1
  config: {replica.lag.time.max.ms: 60000, leader.imbalance.check.interval.seconds: 5}
steps:
  - id: swap
    when: 5s
    do: proc.kill
    on: leader(t/0)
    hold: 500ms
    required: true
  - id: apart
    when: {event: partition.isr, where: {topic: t, partition: 0, leader_epoch: 1, isr_size: 2}, delay: 200ms}
    do: net.partition
    on: {from: leader(t/0), to: followers(t/0)}
    params: {shape: link, listeners: [replication]}
    hold: 8s
    required: true
  - id: cut
    when: {event: partition.truncate, where: {topic: t, partition: 0, leader_epoch: 2}}
    do: proc.kill
    on: leader(t/0)
    hold: 4s
