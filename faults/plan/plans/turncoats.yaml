name: turncoats
description: >-
  Two replicas take turns as leader without ever following each other, so their logs diverge. The replica that returns
  last must truncate its divergent records, although the other never saw their leader epoch.
min_faults: 4
workload: {partitions: 1, rf: 2, rate: 500, acks: 1, idempotence: false, delivery_timeout_ms: 1000, librdkafka: {batch.num.messages: 1}}
cluster:
  nodes: 5
  config: {replica.lag.time.max.ms: 30000, auto.leader.rebalance.enable: "false"}
steps:
  - id: apart
    when: 4s
    do: net.partition
    on: {from: leader(t/0), to: followers(t/0)}
    params: {shape: link, listeners: [replication]}
    hold: 6500ms
    required: true
  - id: first
    when: {after: apart, phase: begin, delay: 500ms}
    do: proc.pause  # after a restart, it would transfer leadership to the newer log
    on: leader(t/0)
    hold: 3500ms
    required: true
  - id: second
    when: {after: first, phase: begin, delay: 3s}
    do: proc.kill
    on: leader(t/0)
    hold: 4s
    required: true
  - id: last
    when: {after: second, phase: heal, delay: 3s}
    do: proc.kill
    on: leader(t/0)
    hold: 3s
    required: true
