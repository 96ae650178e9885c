# E8 (KAFKA-13194): a leader takes records that nobody copies, and compacts its log: they would replace committed ones of the same
# keys. Then another leads, so they are cut; and the first one leads again.
name: compact.above_hw
title: a leader compacts unreplicated records and later loses them
bug: compact.above_hw
cluster:
  nodes: 3
  set: {replica.lag.time.max.ms: 120000}
workload:
  producers: 0
  keys: hot
  linger_ms: 0
  topics:
    - name: t
      partitions: 1
      replication: 2
      configs: {cleanup.policy: compact, segment.bytes: 1024, min.cleanable.dirty.ratio: 0.01, min.insync.replicas: 1}
script:
  - let: {old: leader(t/0), other: "followers(t/0)[0]"}
  - repeat: {times: 17, do: [{send: {topic: t, count: 1}}]}
  - {wait: "hw(other, t/0) == 17", within: 5s}
  - cut: {from: old, to: other, listener: replication}
  - repeat: {times: 30, do: [{send: {topic: t, count: 1, within: 5s, wait: false}}]}  # nobody hears of them
  - {wait: "end(old, t/0) == 47", within: 5s}
  - {expect: "hw(old, t/0) == 17"}
  - run: 40s  # long enough for the cleaner
  - kill: old
  - {wait: leader(t/0) == other}
  - heal_all: true
  - start: old
  - {wait: whole(), within: 30s}
  - kill: other
  - {wait: leader(t/0) == old}
  - start: other
  - {wait: whole(), within: 30s}
