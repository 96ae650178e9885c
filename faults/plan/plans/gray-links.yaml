name: gray-links
description: >-
  Delays and stalls links, and causes reset, half-open and refused connections, along with leader kills.
min_faults: 2
random:
  start: 3s
  every: {exp: 3s}
  hold: {uniform: [500ms, 6s]}
  overlap: 3
  choose:
    - {do: net.delay, on: {from: leader, to: follower}, weight: 2, params: {by: 20ms, jitter: 300ms}}
    - {do: net.delay, on: random, weight: 2, params: {by: 100ms, jitter: 100ms}}
    - {do: net.clog, on: {from: follower, to: leader}, weight: 2}
    - {do: net.clog, on: random, weight: 1}
    - {do: net.reset, on: leader, weight: 2, params: {one_in: 200}}
    - {do: net.reset, on: {from: clients, to: all}, weight: 1}
    - {do: net.half_open, on: {from: leader, to: follower}, weight: 2, hold: 0s}
    - {do: net.half_open, on: random, weight: 1, hold: 0s}
    - {do: net.refuse, on: leader, weight: 1, params: {listeners: [client]}}
    - {do: net.refuse, on: controller, weight: 1, params: {listeners: [control]}}
    - {do: proc.kill, on: leader, weight: 2}
