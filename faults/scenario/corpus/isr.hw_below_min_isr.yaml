# A15a (KIP-966, KAFKA-15583): a leader loses both followers. The ISR falls below its minimum, and nothing may be
# committed; the leader's machine loses power, and a follower that stayed eligible leads.
name: isr.hw_below_min_isr
title: a leader below the minimum ISR exposes records that the next leader lacks
bug: isr.hw_below_min_isr
property: LeaderCompleteness
cluster:
  nodes: 5
  set: {min.insync.replicas: 2, replica.lag.time.max.ms: 2000}
workload: {rate: 50, linger_ms: 0, delivery_timeout_ms: 3000, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 2s
  - let: {old: leader(t/0), others: followers(t/0)}
  - cut: {from: old, to: others, listener: replication}
  - {wait: "isr(t/0) == {old}", within: 10s, say: the leader is alone}
  - run: 3s  # readers see what it shows
  - kill: old
  - {wait: "leader(t/0) in others", within: 10s, say: an eligible replica leads}
  - heal_all: true
  - run: 1s
  - start: old
  - run: 2s
