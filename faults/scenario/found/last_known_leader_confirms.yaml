# The last known leader transfers leadership to the follower that fetches first, and so enters the ELR with an empty log.
name: found.last_known_leader_confirms
title: after three unclean shutdowns, the follower with the longest log fetches last
cluster:
  nodes: 5
  set: {log.flush.interval.messages: 9223372036854775807, log.flush.offset.checkpoint.interval.ms: 3600000}
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3, configs: {min.insync.replicas: "2"}}]}
script:
  - run: 1s
  - let: {victim: leader(t/0), lagging: "followers(t/0)[0]", intact: "followers(t/0)[1]"}
  - kill: lagging
  - {wait: "isr(t/0) == {victim, intact}", message: records are committed without one follower}
  - run: 200ms
  - kill: intact
  - {wait: "isr(t/0) == {victim}", message: the leader is alone}
  - power_cut: victim
  - isolate: {node: intact, listener: replication}
  - start: "{lagging, intact}"
  - {wait: "fenced(victim) and not fenced(lagging) and not fenced(intact)", message: only the followers are back}
  - start: victim
  - {wait: "leads(lagging, t/0) and elr(t/0) == {victim}", every: step, message: the lagging follower takes over}
  - run: 1s
  - rejoin: {node: intact, listener: replication}
  - {wait: whole(), message: the cluster is healthy}
  - {expect: "count(partition.behind_follower) == 2", message: leadership is transferred again to the longest log}
