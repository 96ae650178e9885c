name: broker-threads
description: >-
  Stalls single threads of all brokers while replicas are reassigned and leaders change, to find races inside a broker.
  Only for `--target kafka`.
cluster: {nodes: 4}
min_faults: 2
steps:
  - {id: stalls, when: 1s, do: thread.stall, on: all, required: true}
random:
  start: 3s
  every: {exp: 3s}
  hold: {uniform: [1s, 4s]}
  overlap: 2
  choose:
    - {do: partition.move, on: leader, weight: 2}
    - {do: partition.move, on: follower, weight: 1}
    - {do: proc.restart, on: leader, weight: 1}
