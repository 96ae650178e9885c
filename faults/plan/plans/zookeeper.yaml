name: zookeeper
description: >-
  Partitions leaders and the controller from ZooKeeper for longer than a session lasts, and kills and pauses ZooKeeper servers.
  Only for Apache Kafka with ZooKeeper.
cluster: {config: {zookeeper.session.timeout.ms: 4000}}
min_faults: 2
random:
  start: 3s
  every: {exp: 6s}
  hold: {uniform: [5s, 10s]}
  overlap: 2
  choose:
    - {do: net.partition, on: {from: leader, to: zookeeper}, weight: 3, params: {shape: link}}
    - {do: net.partition, on: {from: controller, to: zookeeper}, weight: 2, params: {shape: link}}
    - {do: proc.kill, on: one(zookeeper), weight: 1, hold: {uniform: [1s, 5s]}}
    - {do: proc.pause, on: one(zookeeper), weight: 1, hold: {uniform: [1s, 5s]}}
    - {do: proc.kill, on: leader, weight: 1}
