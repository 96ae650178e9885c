# B7 (KAFKA-5490, KAFKA-8335): a record is written, and its producer never hears of it. Others of its key follow, so that
# compaction takes it. A replica that copies the log afterwards knows the producer only by what compaction left of it; it leads
# when the producer asks again.
name: idem.compact_drops_last_seq
title: a producer retries a compacted record at a leader that replicated only the compacted log
bug: idem.compact_drops_last_seq
cluster:
  nodes: 3
  set: {replica.lag.time.max.ms: 1000}
workload:
  producers: 0
  keys: hot
  linger_ms: 0
  request_timeout_ms: 90000
  topics:
    - name: t
      partitions: 1
      replication: 2
      configs: {cleanup.policy: compact, segment.bytes: 1024, min.cleanable.dirty.ratio: 0.01, min.insync.replicas: 1}
script:
  - let: {old: leader(t/0), other: "followers(t/0)[0]"}
  - drop: {api: Produce, reply: true}
  - {send: {topic: t, count: 1, within: 120s, wait: false}}
  - {wait: "end(old, t/0) == 1", within: 5s, say: the record is there}
  - {send: {topic: t, count: 1}}
  - repeat: {times: 20, do: [{send: {topic: t, count: 1}}]}
  - {wait: "count(log.cleaned, n=old) > 0", within: 60s, say: the leader's log was cleaned}
  - kill: other
  - {wait: "isr(t/0) == {old}"}
  - disk: {node: other, fault: wipe}
  - start: other
  - {wait: whole(), within: 30s}
  - kill: old
  - {wait: leader(t/0) == other}
  - run: 3s
  - start: old
  - run: 1s
