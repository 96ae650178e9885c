name: last-known-leader
description: >-
  Both followers crash with their data intact, and leave the ISR. The leader then loses power. The followers return
  first, and the old leader must not be elected with a log that lacks committed records.
promises: durable
cluster: {nodes: 5}
workload: {name: log, partitions: 1, rate: 100}
time: 50s
steps:
  - {when: 4s, do: proc.kill, on: followers(t/0), hold: 18s, required: true}
  - {when: 20s, do: node.power_cut, on: leader(t/0), hold: 25s, required: true}
