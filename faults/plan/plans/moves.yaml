name: moves
description: >-
  Reassigns replicas to another broker and back during kills, pauses and network partitions, while consumers fetch from
  the replica in their rack. Any two verified faults suffice for a pass, so check in the verdict that reassignments are among them.
cluster:
  nodes: 4
  config: {replica.selector.class: org.apache.kafka.common.replica.RackAwareReplicaSelector}
workload: {racks: [r1, r2, r3, r4]}
min_faults: 2
random:
  start: 1s
  every: {exp: 2s}
  hold: {uniform: [200ms, 6s]}
  overlap: 3
  choose:
    - {do: partition.move, on: leader, weight: 5}
    - {do: partition.move, on: followers, weight: 3}
    - {do: proc.kill, on: leader, weight: 1}
    - {do: proc.kill, on: controller, weight: 1}
    - {do: proc.pause, on: follower, weight: 1}
    - {do: net.partition, on: {from: leader, to: follower}, weight: 1, params: {shape: link, listeners: [replication]}}
    - {do: net.partition, on: one, weight: 1}
