# A20 (KAFKA-14372): the follower in the consumers' rack is cut off from its leader and leaves the ISR. It still has the
# offset that they are at, and will never have more.
name: fetch.prefer_any_replica
title: the replica in the consumers' rack falls behind
bug: fetch.prefer_any_replica
cluster:
  nodes: 3
  set: {replica.selector.class: RackAwareReplicaSelector}
workload: {rate: 50, linger_ms: 0, consumers: 2, racks: [r3], topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - move: {partition: t/0, to: replicas(t/0), first: 1}
  - elect: {partition: t/0}
  - {wait: "count(partition.reader_sent, to=3) > 0", say: consumers are sent to the follower}
  - run: 2s
  - cut: {from: 3, to: 1, listener: replication}
  - {wait: "not (3 in isr(t/0))", say: the follower has left the ISR}
  - run: 3s
  - heal_all: true
  - run: 2s
