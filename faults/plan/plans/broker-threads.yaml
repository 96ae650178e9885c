name: broker-threads
description: >-
  Stalls single threads of all brokers while leaders change, to find races inside a broker. Only for `--target kafka`.
min_faults: 3
steps:
  - {id: stalls, when: 1s, do: thread.stall, on: all, required: true}
random:
  start: 3s
  every: {exp: 3s}
  hold: {uniform: [1s, 4s]}
  overlap: 1
  choose:
    - {do: partition.move, on: leader, weight: 2}
    - {do: partition.elect, weight: 2}
    - {do: proc.restart, on: leader, weight: 1}
