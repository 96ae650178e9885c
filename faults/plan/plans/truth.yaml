name: truth
description: >-
  Isolates a leader from the other brokers, pauses one for longer than its session timeout and kills one, then injects
  more of these faults at random. Every ground-truth configuration runs this plan, so that only the settings differ.
  acks=1 loses writes in the first step.
workload: {name: log}
min_faults: 3
steps:
  - id: zombie
    when: 4s
    do: net.partition
    on: leader(t/0)
    params: {shape: brokers-not-clients}
    hold: 16s
    required: true
  - id: frozen
    when: {after: zombie, phase: heal, delay: 3s}
    do: proc.pause
    on: leader(t/0)
    hold: 12s
    required: true
  - id: killed
    when: {after: frozen, phase: heal, delay: 3s}
    do: proc.kill
    on: leader(t/0)
    hold: 4s
    required: true
random:
  start: 50s
  every: {exp: 5s}
  hold: {uniform: [2s, 8s]}
  overlap: 1
  choose:
    - {do: net.partition, on: one, weight: 2}
    - {do: net.partition, on: leader, weight: 2, params: {shape: brokers-not-clients}}
    - {do: net.partition, on: {from: leader, to: follower}, weight: 1, params: {shape: link}}
    - {do: proc.pause, on: leader, weight: 2}
    - {do: proc.kill, on: leader, weight: 1}
