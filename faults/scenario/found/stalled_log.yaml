# Log writes were made on the thread that also sends heartbeats and answers votes and fetches: when the disk stood still
# under one partition, so did the broker, and others took over what it led. Now what waits for a disk waits beside it.
name: found.stalled_log
title: all I/O on one partition's log stalls on its leader while the broker's other work continues
cluster:
  nodes: 3
  set: {replica.lag.time.max.ms: 30000, log.segment.bytes: 4096}
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3}, {name: u, partitions: 1, replication: 3}]}
script:
  - run: 500ms
  - let: {old: leader(t/0), epoch_t: epoch(t/0), epoch_u: epoch(u/0)}
  - disk: {node: old, fault: stall, op: write, path: t-0/, count: 1000000}
  - disk: {node: old, fault: stall, op: sync, path: t-0/, count: 1000000}
  - disk: {node: old, fault: stall, op: read, path: t-0/, count: 1000000}
  - disk: {node: old, fault: stall, op: open, path: t-0/, count: 1000000}
  - run: 100ms
  - send: {topic: u, partition: 0, count: 20, within: 1s}
  - run: 1500ms
  - {expect: epoch(t/0) == epoch_t and epoch(u/0) == epoch_u, say: that broker was not suspected}
  - disk_heal: old
  - send: {topic: t, partition: 0, count: 20, within: 5s}
