# The eligible follower stays down. The other one has the committed records, some in an epoch that the leader lacks.
name: found.rolled_back_across_epochs
title: a follower outside the ELR takes over from a leader that was rolled back to an earlier epoch
cluster: {nodes: 5}
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3, configs: {min.insync.replicas: "2"}}]}
script:
  - run: 500ms
  - clients: off
  - run: 100ms
  - let: {old: leader(t/0), victim: "followers(t/0)[0]", other: "followers(t/0)[1]"}
  - {fault: node.rollback, on: victim, params: {by: 6s, restart: false}}
  - send: {topic: t, partition: 0, count: 5}
  - kill: old
  - {wait: "leader(t/0) in {victim, other}", message: a new epoch begins}
  - send: {topic: t, partition: 0, count: 5}
  - start: old
  - {wait: whole(), message: all replicas have both epochs}
  - kill: other
  - {wait: "isr(t/0) == {victim, old}", message: one follower leaves the ISR}
  - kill: old
  - {wait: down(victim), message: its disk is rolled back}
  - start: victim
  - {wait: "leads(victim, t/0) and elr(t/0) == {old}", message: it is elected}
  - start: other
  - {wait: "isr(t/0) == {victim, other}", message: the partition is available without the eligible follower}
  - send: {topic: t, partition: 0, count: 5}
