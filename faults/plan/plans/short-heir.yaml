name: short-heir
description: >-
  Kills two leaders in a row while the third replica stays in the ISR but cannot replicate from either. The records that
  the second leader had when it took over were not committed, and must not count as committed until the third replica
  has them.
min_faults: 4
workload: {partitions: 1, rf: 3, rate: 1000}
cluster:
  nodes: 5
  config: {replica.lag.time.max.ms: 60000}
steps:
  - id: first
    when: 4s
    do: proc.kill
    on: leader(t/0)
    hold: 1500ms
    required: true
  - id: short
    when: {after: first, phase: begin, delay: 1s}
    do: net.partition
    on: {from: isr(t/0) - leader(t/0), to: all}
    params: {shape: link, listeners: [replication]}
    hold: 10s
    required: true
  - id: second
    when: {after: short, phase: begin, delay: 3s}
    do: proc.kill
    on: leader(t/0)
    hold: 8s
    required: true
  - id: third
    when: {after: second, phase: begin, delay: 2s}
    do: proc.kill
    on: leader(t/0)
    hold: 5s
    required: true
