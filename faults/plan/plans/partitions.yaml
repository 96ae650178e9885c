name: partitions
description: Injects network partitions of every shape that is possible with three brokers, one at a time.
min_faults: 2
random:
  start: 3s
  every: {exp: 5s}
  hold: {uniform: [3s, 9s]}
  choose:
    - {do: net.partition, on: one, weight: 2}
    - {do: net.partition, on: minority, weight: 1, params: {shape: halves}}
    - {do: net.partition, on: leader, weight: 3, params: {shape: brokers-not-clients}}
    - {do: net.partition, on: {from: leader, to: follower}, weight: 2, params: {shape: link}}
    - {do: net.partition, on: {from: one(all - controller), to: controller}, weight: 2, params: {shape: link, listeners: [control]}}
    - {do: net.partition, on: leader, weight: 1, params: {shape: client-broker}}
    - {do: net.simplex, on: leader, weight: 1}
    - {do: net.simplex, on: {from: followers, to: leader}, weight: 1, params: {listeners: [replication]}}
