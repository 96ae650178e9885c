name: power-all
description: Cuts the power of all brokers three times, and lets the cluster recover in between.
workload: {name: log}
time: 90s
min_faults: 3
steps:
  - {id: first, when: 5s, do: node.power_cut, on: all, hold: 1s, required: true}
  - {id: second, when: {after: first, delay: 12s}, do: node.power_cut, on: all, hold: 1s, required: true}
  - {id: third, when: {after: second, delay: 12s}, do: node.power_cut, on: all, hold: 1s, required: true}
