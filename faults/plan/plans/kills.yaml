name: kills
description: Kills leaders, the controller and random brokers with SIGKILL, and restarts each after a few seconds.
min_faults: 2
random:
  start: 3s
  every: {exp: 5s}
  hold: {uniform: [1s, 6s]}
  choose:
    - {do: proc.kill, on: leader, weight: 3}
    - {do: proc.kill, on: controller, weight: 1}
    - {do: proc.kill, on: random, weight: 1}
