# The leader is elected from the ELR with an old log, twice. Its followers must not truncate their committed records.
name: found.rolled_back_leader
title: a leader's disk is rolled back while its followers are down, and it returns first
cluster: {nodes: 5}
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3, configs: {min.insync.replicas: "2"}}]}
script:
  - run: 500ms
  - let: {victim: leader(t/0), others: followers(t/0)}
  - {fault: node.rollback, on: victim, params: {by: 1s, restart: false}}
  - run: 800ms
  - kill: others
  - {wait: down(victim), message: its disk is rolled back}
  - start: victim
  - {wait: "leads(victim, t/0)", message: it is elected}
  - kill: victim
  - start: victim
  - {wait: "leads(victim, t/0)", message: it is elected again}
  - run: 500ms
  - start: others
  - {wait: whole(), message: the cluster is healthy}
