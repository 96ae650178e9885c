# The rolled-back replica is eligible too, but its log is not ahead, so the restarted leader stays.
name: found.rolled_back_follower
title: a follower's disk is rolled back, and the leader returns first
cluster: {nodes: 5}
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 2, configs: {min.insync.replicas: "2"}}]}
script:
  - run: 500ms
  - let: {intact: leader(t/0), victim: only(followers(t/0))}
  - {fault: node.rollback, on: victim, params: {by: 1s, restart: false}}
  - {wait: down(victim), message: its disk is rolled back}
  - kill: intact
  - {wait: "elr(t/0) == {intact, victim}", message: both can be elected}
  - start: intact
  - {wait: "leads(intact, t/0)", message: the intact replica is elected}
  - start: victim
  - {wait: whole(), message: the cluster is healthy}
  - {expect: "count(partition.behind_follower) == 0", message: leadership is not transferred}
