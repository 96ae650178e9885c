name: bridge
description: Splits the network into two halves that share one broker, or into a ring. Needs at least four brokers.
min_faults: 2
cluster:
  nodes: 5
random:
  start: 3s
  every: {exp: 6s}
  hold: {uniform: [4s, 10s]}
  choose:
    - {do: net.partition, weight: 2, params: {shape: bridge}}
    - {do: net.partition, on: leader, weight: 1, params: {shape: bridge}}
    - {do: net.partition, weight: 1, params: {shape: ring}}
    - {do: net.partition, weight: 1, params: {shape: halves}}
