name: lagging-follower
description: Rolls back a leader. A follower that lacks the lost records returns before the one that has them.
cluster: {nodes: 5}
workload: {name: log, partitions: 1, rate: 100}
loss: minority
time: 25s
steps:
  - {when: 1s, do: proc.kill, on: one(followers(t/0)), hold: 13s, required: true}
  - {when: 3s, do: node.rollback, on: leader(t/0), params: {by: 7s}, hold: 0s, required: true}
  - {when: 6s, do: proc.kill, on: isr(t/0) - leader(t/0), hold: 14s, required: true}
