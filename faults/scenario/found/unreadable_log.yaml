# A leader's disk refused to be read. Writes were still taken, so the broker stayed, led on, and answered every fetch with
# a storage error: nobody could copy or read what it had, and nobody else could lead. Now a refused read ends the broker
# as a refused write does (KIP-112), and another replica leads.
name: found.unreadable_log
title: a leader's disk fails every read of its log but accepts writes
cluster:
  nodes: 3
  set: {replica.lag.time.max.ms: 30000}
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 500ms
  - let: {old: leader(t/0), before: acked()}
  - disk: {node: old, fault: eio, op: read, path: t-0/00000000000000000000.log, count: 1000000}
  - {wait: "leader(t/0) != old and leader(t/0) != 0", within: 10s, say: another replica leads}
  - {wait: acked() > before + 20, within: 10s, say: clients resume}
  - disk_heal: old
  - start: old
  - {wait: whole(), within: 30s, say: the cluster is healthy}
