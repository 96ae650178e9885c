name: disks
description: Makes disks fail, fill up, slow down and stall, along with power failures and crashes.
min_faults: 2
random:
  start: 3s
  every: {exp: 4s}
  hold: {uniform: [1s, 6s]}
  overlap: 2
  choose:
    - {do: disk.slow, on: leader, weight: 2, params: {by: 300ms}}
    - {do: disk.stall, on: leader, weight: 2}
    - {do: disk.stall, on: random, weight: 1, params: {op: write, count: 1}}
    - {do: disk.eio, on: leader, weight: 1, params: {op: sync}}
    - {do: disk.eio, on: random, weight: 1, params: {op: any}}
    - {do: disk.eio, on: random, weight: 1, params: {path: .log, error: no_space}}
    - {do: disk.short_write, on: leader, weight: 1, params: {path: .log}}
    - {do: disk.full, on: one, weight: 1, params: {room: 20000}}
    - {do: node.power_cut, on: leader, weight: 2}
    - {do: node.crash, on: random, weight: 1, params: {path: .log}}
