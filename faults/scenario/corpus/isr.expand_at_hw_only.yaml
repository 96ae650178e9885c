# A8 (KAFKA-7128): the last in-sync replica restarts and leads without knowing how far records are committed. A replica
# that lacks some of them asks to join; the leader dies before it has sent them.
name: isr.expand_at_hw_only
title: the last in-sync replica restarts, admits a replica that lacks records, and dies
bug: isr.expand_at_hw_only
cluster:
  nodes: 3
  # High watermarks are not saved meanwhile, so a restart forgets them.
  set: {replica.lag.time.max.ms: 1000, replica.high.watermark.checkpoint.interval.ms: 3600000, ordeal.broker.suspicion.timeout.ms: 0}
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 2s
  - let: {old: leader(t/0), full: "followers(t/0)[0]", lacking: "followers(t/0)[1]"}
  - isolate: {node: lacking, listener: replication}
  - {wait: "isr(t/0) == {old, full}", say: the isolated replica leaves the ISR}
  - run: 1s
  - kill: old
  - {wait: leader(t/0) == full, say: the full replica leads}
  - kill: full
  - start: full
  - {wait: "leads(full, t/0)", say: it leads again after a restart}
  - isolate: {node: old, listener: replication}
  - start: old  # a vote for the quorum; it cannot fetch
  - {wait: serving(old), say: the first leader is back}
  - heal: {from: full, to: lacking, listener: replication}
  - {wait: "lacking in maximal_isr(full, t/0)", every: step, say: the incomplete replica is proposed for the ISR}
  - cut: {from: full, to: lacking, listener: replication, one_way: true}
  - {wait: "lacking in isr(t/0)", within: 10s, say: it has joined}
  - kill: full
  - {wait: leader(t/0) == lacking, say: it leads}
  - heal_all: true
  - run: 1s
