# E9a (KAFKA-5634): a leader takes records that its followers have not copied, and they are old enough to be deleted
# before they are committed.
name: disk.delete_past_hw
title: records expire on a leader while its followers cannot replicate them
bug: disk.delete_past_hw
cluster:
  nodes: 3
  set: {log.segment.bytes: 1024, log.retention.check.interval.ms: 300, replica.lag.time.max.ms: 30000}
workload: {rate: 50, linger_ms: 0, value_size: 300, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 2s
  - let: {old: leader(t/0)}
  - cut: {from: old, to: followers(t/0), listener: replication}
  - {wait: "end(old, t/0) > hw(old, t/0) + 10", say: it has many unreplicated records}
  - alter: {topic: t, set: {retention.ms: 1500}}
  - run: 4s
  - alter: {topic: t, set: {retention.ms: -1}}
  - run: 500ms
  - heal_all: true
  - run: 2s
