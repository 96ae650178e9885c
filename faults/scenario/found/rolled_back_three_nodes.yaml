# The third broker only completes the metadata quorum: it cannot fetch until the eligible follower is back.
name: found.rolled_back_three_nodes
title: all three brokers are down, and the rolled-back leader is elected before the eligible follower returns
cluster: {nodes: 3}
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3, configs: {min.insync.replicas: "2"}}]}
script:
  - run: 500ms
  - let: {victim: leader(t/0), lagging: "followers(t/0)[0]", intact: "followers(t/0)[1]"}
  - kill: lagging
  - {wait: "fenced(lagging)", message: one follower is out of the ISR}
  - run: 500ms
  - {fault: node.rollback, on: victim, params: {by: 1s, restart: false}}
  - {wait: down(victim), every: step, message: the leader's disk is rolled back}
  - kill: intact
  - isolate: {node: lagging, listener: replication}
  - start: "{victim, lagging}"
  - {wait: "leads(victim, t/0) and elr(t/0) == {intact}", message: it is elected}
  - start: intact
  - {wait: "not fenced(intact)", every: step, message: the eligible follower is back}
  - rejoin: {node: lagging, listener: replication}
  - {wait: whole(), message: the cluster is healthy}
