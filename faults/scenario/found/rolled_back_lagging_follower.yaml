# The follower outside the ELR returns before the one that has all committed records.
name: found.rolled_back_lagging_follower
title: a rolled-back leader waits for the eligible follower
cluster: {nodes: 5}
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3, configs: {min.insync.replicas: "2"}}]}
script:
  - run: 500ms
  - let: {victim: leader(t/0), lagging: "followers(t/0)[0]", intact: "followers(t/0)[1]"}
  - {fault: node.rollback, on: victim, params: {by: 3s, restart: false}}
  - run: 200ms
  - kill: lagging
  - {wait: "isr(t/0) == {victim, intact}", message: records are committed without one follower}
  - run: 200ms
  - kill: intact
  - {wait: down(victim), message: the leader's disk is rolled back}
  - start: victim
  - {wait: "leads(victim, t/0) and elr(t/0) == {intact}", message: it is elected}
  - start: lagging
  - run: 2s
  - start: intact
  - {wait: whole(), message: the cluster is healthy}
