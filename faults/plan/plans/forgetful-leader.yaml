name: forgetful-leader
description: >-
  The only in-sync replica restarts and becomes leader without knowing its high watermark, and a replica that is far
  behind tries to join the ISR. The leader is killed as soon as it admits that replica.
min_faults: 3
workload: {partitions: 1, rf: 3, rate: 4000, value_size: 1000}
cluster:
  nodes: 5
  config: {replica.lag.time.max.ms: 2000, replica.high.watermark.checkpoint.interval.ms: 3600000}
steps:
  - id: behind
    when: 4s
    do: net.partition
    on: {from: one(followers(t/0)), to: all}
    params: {shape: link, listeners: [replication]}
    hold: 8s
    required: true
  - id: first
    when: {after: behind, phase: begin, delay: 4500ms}
    do: proc.kill
    on: leader(t/0)
    hold: 10s
    required: true
  - id: forget
    when: {after: first, phase: begin, delay: 1s}
    do: proc.kill
    on: leader(t/0)
    hold: 500ms
    required: true
  - id: admitted
    when: {event: partition.isr, where: {topic: t, partition: 0, leader_epoch: ">1", isr_size: 2}}
    do: proc.kill
    on: leader(t/0)
    hold: 5s
