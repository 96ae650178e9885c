name: corruption
description: >-
  Corrupts the disk of one broker: flips bits in records and batch headers, truncates a segment, rolls the disk back
  and wipes it. The other replicas must preserve every committed record.
workload: {name: log, partitions: 2, rf: 3, rate: 50}
loss: minority
time: 90s
min_faults: 5
steps:
  - id: value
    when: 5s
    do: disk.bitflip
    on: leader(t/0)
    params: {path: t-0/00000000000000000000.log, at: value}
    hold: 1s
    required: true
  - id: header  # the first batch's leader epoch, which the CRC does not cover
    when: {after: value, delay: 12s}
    do: disk.bitflip
    on: same(value)
    params: {path: t-0/00000000000000000000.log, at: byte, byte: 15}
    hold: 1s
  - id: truncation
    when: {after: header, delay: 12s}
    do: disk.truncate
    on: same(value)
    params: {path: t-0/00000000000000000000.log}
    hold: 1s
  - {id: rollback, when: {after: truncation, delay: 12s}, do: node.rollback, on: same(value), hold: 1s, required: true}
  - {id: wipe, when: {after: rollback, delay: 6s}, do: node.amnesia, on: same(value), hold: 1s, required: true}
  - {id: down, when: {after: wipe, delay: 8s}, do: proc.kill, on: same(value), hold: 3s}
  - id: offline
    when: {after: down, phase: begin, delay: 1s}
    do: disk.bitflip
    on: same(value)
    params: {path: t-0/00000000000000000000.log, restart: false}
    hold: 500ms
  # The final read then comes from the repaired replica.
  - {when: {after: down, delay: 8s}, do: partition.elect, on: leader(t/0)}
