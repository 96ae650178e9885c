# A21 (KAFKA-4485): the ISR is the leader alone, and clients write all the time. A follower is always one fetch behind, so it
# gets there only if the high watermark waits for it.
name: isr.hw_leaves_joiner_behind
title: a follower returns while clients keep writing to the only in-sync replica
bug: isr.hw_leaves_joiner_behind
cluster:
  nodes: 3
  set: {min.insync.replicas: 1, replica.lag.time.max.ms: 1000}
  network: {latency: [20ms, 30ms]}
workload: {rate: 400, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 2}]}
script:
  - run: 500ms
  - let: {lead: leader(t/0), other: only(followers(t/0))}
  - cut: {from: lead, to: other, listener: replication}
  - {wait: "isr(t/0) == {lead}", within: 10s, say: the leader is alone}
  - run: 500ms
  - heal_all: true
  - run: 2s
