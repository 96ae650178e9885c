# E9b (Redpanda 3709f81080): nobody writes for a while, and retention deletes every segment. The next record's offset is
# that after the last, although nothing is left to tell it.
name: disk.reuse_offset_after_prefix_truncate
title: retention empties an idle log, and then producers resume
bug: disk.reuse_offset_after_prefix_truncate
cluster:
  nodes: 3
  set: {log.segment.bytes: 2000, log.retention.check.interval.ms: 300, replica.lag.time.max.ms: 30000}
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 2s
  - clients: off
  - alter: {topic: t, set: {retention.ms: 1500}}
  - run: 4s
  - alter: {topic: t, set: {retention.ms: -1}}
  - run: 500ms
  - clients: on
  - run: 2s
