name: offline-partition
description: >-
  A partition has no leader while transactions that wrote to it are ended. The coordinator must keep their markers
  until the partition has a leader again.
cluster: {nodes: 3, rf: 1, min_isr: 1}
workload: {name: txn, rate: 100}
time: 45s
steps:
  - {when: 8s, do: proc.kill, on: one(all - controller), hold: 22s, required: true}
