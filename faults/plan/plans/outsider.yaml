name: outsider
description: >-
  Blocks replication from one leader until it is the only member of its ISR, then kills it and keeps it down. Only an
  out-of-sync replica could take over. An unclean election loses the writes that only the leader had acknowledged;
  without one, writes stop.
workload: {name: log}
min_faults: 3
cluster:
  config: {replica.lag.time.max.ms: 5000}
steps:
  - id: frozen
    when: 4s
    do: proc.pause
    on: follower(t/0)
    hold: 4s
    required: true
  - id: alone
    when: {after: frozen, phase: heal, delay: 3s}
    do: net.partition
    on: {from: leader(t/0), to: followers(t/0)}
    params: {shape: link, listeners: [replication]}
    hold: 28s
    required: true
  - id: gone
    when: {event: partition.isr, where: {topic: t, partition: 0, isr_size: 1}, since: alone, delay: 3s}
    do: proc.kill
    on: leader(t/0)
    hold: 20s
    required: true
random:
  start: 52s
  every: {exp: 5s}
  hold: {uniform: [2s, 8s]}
  overlap: 1
  choose:
    - {do: net.partition, on: one, weight: 2}
    - {do: net.partition, on: leader, weight: 2, params: {shape: brokers-not-clients}}
    - {do: proc.pause, on: leader, weight: 2}
    - {do: proc.kill, on: leader, weight: 1}
