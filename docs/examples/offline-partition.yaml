name: offline-partition
description: >-
  A partition has no leader while transactions that wrote to it are ended. The coordinator must keep their markers
  until the partition has a leader again.
cluster: {nodes: 3, rf: 1, min_isr: 1}
workload: {name: txn, rate: 100, partitions: 3}
time: 25s
steps:
  # The delay keeps transactions with records open until the kill.
  - {id: open, when: 3s, do: net.message, params: {api: EndTxn, action: delay, by: 4s, count: 100}, hold: 4s, required: true}
  - {when: {after: open, phase: begin, delay: 2s}, do: proc.kill, on: one(all - controller), hold: 15s, required: true}
