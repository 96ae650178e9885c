name: power
description: Injects machine crashes and power failures, which lose data that was not synced to disk.
min_faults: 1
random:
  start: 3s
  every: {exp: 6s}
  hold: {uniform: [1s, 5s]}
  choose:
    - {do: node.crash, on: leader, weight: 2}
    - {do: node.crash, on: random, weight: 1}
    - {do: node.power_cut, on: majority, weight: 1}
    - {do: node.power_cut, on: all, weight: 1}
