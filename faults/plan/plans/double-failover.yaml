name: double-failover
description: >-
  Kills two leaders in a row while the two followers cannot replicate from each other, so the last leader never catches
  up with its predecessor. Truncation by leader epoch preserves every acknowledged record (KIP-101); truncation to the
  high watermark does not.
min_faults: 3
workload: {rate: 60}
steps:
  - id: apart
    when: 6s
    do: net.partition
    on: {from: followers(t/0), to: followers(t/0)}
    params: {shape: link, listeners: [replication]}
    hold: 14s
    required: true
  - id: first
    when: {after: apart, phase: begin, delay: 300ms}
    do: proc.kill
    on: leader(t/0)
    hold: 12s
    required: true
  - id: second
    when: {after: first, phase: begin, delay: 2500ms}
    do: proc.kill
    on: leader(t/0)
    hold: 9s
    required: true
