name: admin
description: >-
  Elects leaders, reassigns replicas, adds partitions, changes topic settings and voters, removes and adds a broker,
  and pauses the producers.
cluster: {nodes: 4}
min_faults: 2
random:
  start: 3s
  every: {exp: 3s}
  hold: {uniform: [1s, 5s]}
  overlap: 2
  choose:
    - {do: partition.move, on: follower, weight: 2}
    - {do: partition.add, weight: 2, hold: 0s}
    - {do: broker.remove, on: one, weight: 2}
    - {do: topic.set, weight: 1, params: {set: {segment.bytes: 1048576, index.interval.bytes: 512}}}
    - {do: topic.set, weight: 1, params: {set: {min.insync.replicas: 3}}}
    - {do: clients.pause, weight: 1, hold: {uniform: [500ms, 2s]}}
    - name: leadership returns
      weight: 2
      steps:
        - {id: away, do: proc.restart, on: leader, hold: 0s}
        - {id: back, when: {after: away, delay: 3s}, do: partition.elect, hold: 0s}
    - {do: quorum.voters, on: one(voters), weight: 2, params: {change: remove}, hold: 0s}
    - {do: quorum.voters, on: one(observers), weight: 2, hold: 0s}
