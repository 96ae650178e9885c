# G3 (KAFKA-7747, KAFKA-8429, KAFKA-9840): an unclean election cuts away what a consumer has read. The new leader's log has
# grown past the consumer's position when that comes back.
name: cli.skip_offset_validation
title: a stale replica is elected and grows beyond a consumer's position
bug: cli.skip_offset_validation
cluster:
  nodes: 3
  set: {replica.lag.time.max.ms: 500}
workload:
  rate: 100
  linger_ms: 0
  topics: [{name: t, partitions: 1, replication: 3, configs: {min.insync.replicas: 1, unclean.leader.election.enable: true}}]
script:
  - run: 500ms
  - let: {old: leader(t/0), stale: "followers(t/0)"}
  - cut: {from: old, to: stale, listener: replication}
  - {wait: "isr(t/0) == {old}", say: it is alone}
  - run: 500ms  # acknowledged and read, and nobody else has it
  - kill: old
  - {wait: "leader(t/0) in stale", say: a stale replica leads}
  - heal_all: true
  - run: 3s
