name: upgrade
description: >-
  Upgrades one broker to the build of --upgrade-to, then the others one at a time, and finally rolls all back, while leaders are
  killed, paused and partitioned. Real processes only.
time: 2m
min_faults: 3
steps:
  - {id: canary, when: 3s, do: node.upgrade, on: leader, required: true}
  - {id: others, when: {after: canary, phase: begin, delay: 20s}, do: node.upgrade, on: all - same(canary), hold: 15s, required: true}
random:
  start: 5s
  every: {exp: 12s}
  hold: {uniform: [2s, 7s]}
  choose:
    - {do: proc.kill, on: leader}
    - {do: proc.pause, on: leader}
    - {do: net.partition, on: leader, params: {shape: brokers-not-clients}}
