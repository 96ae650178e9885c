name: everything
description: Injects one fault after another, of processes, power, disks, links, clocks and administration.
min_faults: 3
random:
  start: 3s
  every: {exp: 2s}
  hold: {uniform: [1s, 4s]}
  choose:
    - {do: proc.kill, on: leader, weight: 2}
    - {do: proc.pause, on: leader, weight: 1}
    - {do: proc.restart, on: random, weight: 1, hold: 0s}
    - {do: net.partition, on: one, weight: 2}
    - {do: node.power_cut, on: leader, weight: 2}
    - {do: node.crash, on: random, weight: 1}
    - {do: disk.stall, on: leader, weight: 1, params: {op: write}}
    - {do: disk.eio, on: random, weight: 1}
    - {do: disk.full, on: one, weight: 1}
    - {do: net.delay, on: random, weight: 1, params: {by: 50ms, jitter: 100ms}}
    - {do: net.loss, on: leader, weight: 1, params: {percent: 10}}
    - {do: net.corrupt, on: leader, weight: 1, params: {percent: 2, checksum: valid, listeners: [replication]}}
    - {do: net.half_open, on: {from: leader, to: follower}, weight: 1, hold: 0s}
    - {do: clock.jump, on: leader, weight: 1, params: {offset: 2h}}
    - {do: clock.strobe, on: random, weight: 1, params: {offset: -10s}}
    - {do: clock.drift, on: controller, weight: 1, params: {ppm: 200000, timers: true}}
    - {do: partition.move, on: follower, weight: 1}
    - {do: topic.set, weight: 1, params: {set: {segment.bytes: 1048576}}}
    - {do: clients.pause, weight: 1, hold: 1s}
