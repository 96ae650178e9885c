# E4b (KAFKA-10432): the first leader, cut off, writes what nobody copies, and dies. Its epochs are rebuilt from its
# log; it has records of epoch 0 only, and a replica that knows of no epoch is not asked where it diverges.
#
# A value larger than a batch makes every batch hold one record, so that the tail ends where a batch of the new leader
# begins; a short delivery timeout keeps the producers from writing the same values there again.
name: disk.epoch0_skipped
title: the first leader restarts uncleanly with unreplicated records from epoch 0
bug: disk.epoch0_skipped
cluster:
  nodes: 3
  set: {log.segment.bytes: 100000000, replica.lag.time.max.ms: 30000}
workload: {rate: 30, value_size: 17000, linger_ms: 0, delivery_timeout_ms: 1000, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 2s
  - let: {old: leader(t/0)}
  - {expect: "epoch(t/0) == 0", say: the first leader still leads}
  - isolate: {node: old}
  - {wait: "end(old, t/0) > hw(old, t/0) + 4", say: it continues to write}
  - {wait: "leader(t/0) != old and leader(t/0) != 0", within: 20s, say: another replica leads}
  - kill: old
  - heal_all: true
  - run: 3s
  - start: old
  - {wait: whole(), within: 30s, say: the cluster is healthy}
  - make_leader: {node: old, partition: t/0}
  - run: 1s
