name: deaf-follower
description: >-
  A replica receives no metadata from the controller while its leader loses leadership, truncates its log and becomes
  leader again. If the replica keeps fetching without truncating, it retains records that the others have discarded.
  Finally it becomes the leader.
min_faults: 5
workload: {partitions: 1, rf: 3, rate: 100, value_size: 200, linger_ms: 0, idempotence: false, delivery_timeout_ms: 1000, librdkafka: {batch.num.messages: 1}}
cluster:
  nodes: 5
  config: {replica.lag.time.max.ms: 30000, leader.imbalance.check.interval.seconds: 3}
steps:
  - id: down
    when: 4s
    do: proc.kill
    on: leader(t/0)
    hold: 1s
    required: true
  - id: numb
    when: {after: down, phase: begin, delay: 300ms}
    do: net.partition
    on: killed
    params: {shape: brokers-not-clients, listeners: [replication]}
    hold: 4s
    required: true
  - id: deaf
    when: {after: down, phase: heal, delay: 1500ms}
    do: net.partition
    on: outsiders(t/0)
    params: {shape: brokers-not-clients, listeners: [control]}
    hold: 15s
    required: true
  - id: apart
    when: {after: numb, phase: heal, delay: 1s}
    do: net.partition
    on: {from: leader(t/0), to: isr(t/0) - leader(t/0)}
    params: {shape: link, listeners: [replication]}
    hold: 4s
    required: true
  - id: depose
    when: {after: apart, phase: begin, delay: 800ms}
    do: net.partition
    on: leader(t/0)
    params: {shape: brokers-not-clients, listeners: [control]}
    hold: 3s
    required: true
  - id: back
    when: {after: apart, phase: heal, delay: 3s}
    do: proc.kill
    on: leader(t/0)
    hold: 3s
    required: true
