name: failovers
description: >-
  Kills, restarts, pauses and isolates a leader, one at a time, with time to recover in between. It suits brokers that
  start slowly, and limits with `--max-unavailable`, because a majority is always available.
time: 4m
min_faults: 4
steps:
  - {id: kill, when: 5s, do: proc.kill, on: leader, hold: 20s}
  - {id: restart, when: {after: kill, delay: 15s}, do: proc.restart, on: leader, hold: 0s}
  - {id: pause, when: {after: restart, delay: 15s}, do: proc.pause, on: leader, hold: 20s}
  - {id: isolate, when: {after: pause, delay: 15s}, do: net.partition, on: leader, hold: 20s}
