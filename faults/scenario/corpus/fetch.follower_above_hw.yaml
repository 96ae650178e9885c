# A25 (KIP-392): the follower in the consumers' rack has records that a third replica lacks, so they are not committed. It
# dies with its leader, and the third one writes others at their offsets.
name: fetch.follower_above_hw
title: consumers read from a follower with uncommitted records, and both it and its leader die
bug: fetch.follower_above_hw
cluster:
  nodes: 5
  set: {replica.selector.class: RackAwareReplicaSelector, replica.lag.time.max.ms: 60000}
workload: {rate: 50, linger_ms: 0, consumers: 2, racks: [r2], topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - move: {partition: t/0, to: "{1, 2, 3}", first: 1}
  - {wait: "isr(t/0) == {1, 2, 3}", say: the replicas are assigned as planned}
  - elect: {partition: t/0}
  - {wait: "count(partition.reader_sent, to=2) > 0", say: consumers are sent to the follower}
  - run: 1s
  - cut: {from: 3, to: "{1, 2}", listener: replication}
  - {wait: "end(2, t/0) > end(3, t/0)", say: one follower has records that the other lacks}
  - run: 1s
  - kill: "{1, 2}"
  - {wait: "leads(3, t/0)", say: the shorter one leads}
  - heal_all: true
  - start: "{1, 2}"
  - run: 3s
