name: clients
description: >-
  Pauses one or all client hosts, or blocks their traffic to one or all brokers, in one or both directions. This is
  the default plan with `--target external`.
min_faults: 2
random:
  start: 3s
  every: {exp: 5s}
  hold: {uniform: [500ms, 12s]}
  choose:
    - {do: proc.pause, on: client, weight: 4}
    - {do: proc.pause, on: clients, weight: 1}
    - {do: net.partition, on: client, weight: 3}
    - {do: net.partition, on: {from: client, to: leader}, weight: 2, params: {shape: link}}
    - {do: net.partition, on: {from: clients, to: one(all)}, weight: 1, params: {shape: link}}
    - {do: net.simplex, on: {from: client, to: one(all)}, weight: 1}
    - {do: net.simplex, on: {from: one(all), to: client}, weight: 1}
