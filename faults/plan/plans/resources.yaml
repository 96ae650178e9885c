name: resources
description: Limits brokers to a tenth of a core, or to the memory that they already use. Real processes only.
min_faults: 2
random:
  start: 3s
  every: {exp: 4s}
  hold: {uniform: [3s, 8s]}
  choose:
    - {do: cpu.limit, on: leader, weight: 2}
    - {do: cpu.limit, on: controller, weight: 1, params: {percent: 2}}
    - {do: memory.limit, on: random, weight: 2}
