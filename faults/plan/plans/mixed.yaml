name: mixed
description: Injects random kills, network partitions, pauses and clean restarts. This is the default plan where `situations` does not apply.
min_faults: 2
random:
  start: 3s
  every: {exp: 4s}
  hold: {uniform: [2s, 7s]}
  overlap: 2
  choose:
    - {do: proc.kill, on: leader, weight: 3}
    - {do: proc.kill, on: random, weight: 1}
    - {do: net.partition, on: one, weight: 2}
    - {do: net.partition, on: leader, weight: 2, params: {shape: brokers-not-clients}}
    - {do: net.partition, on: minority, weight: 1, params: {shape: halves}}
    - {do: net.partition, on: {from: leader, to: follower}, weight: 2, params: {shape: link}}
    - {do: net.simplex, on: {from: one(all - controller), to: controller}, weight: 1}
    - {do: proc.pause, on: leader, weight: 2}
    - {do: proc.pause, on: random, weight: 1}
    - {do: proc.restart, on: random, weight: 1, hold: {uniform: [0s, 2s]}}
