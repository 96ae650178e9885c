name: rolled-back-leader
description: >-
  Rolls back the disk of a leader while its followers are down. The leader returns first, and the followers must not
  truncate the committed records that it lacks.
cluster: {nodes: 5}
workload: {name: log, partitions: 1, rate: 100}
loss: minority
time: 25s
steps:
  - {when: 2s, do: node.rollback, on: leader(t/0), params: {by: 8s}, hold: 0s, required: true}
  - {when: 5s, do: proc.kill, on: followers(t/0), hold: 15s, required: true}
