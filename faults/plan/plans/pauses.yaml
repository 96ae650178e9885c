name: pauses
description: >-
  Pauses leaders, the controller and random brokers with SIGSTOP, for both more and less than their session timeout.
min_faults: 2
random:
  start: 3s
  every: {exp: 5s}
  hold: {uniform: [500ms, 15s]}
  choose:
    - {do: proc.pause, on: leader, weight: 3}
    - {do: proc.pause, on: controller, weight: 1}
    - {do: proc.pause, on: random, weight: 1}
