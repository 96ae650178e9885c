# The log still reaches its checkpointed high watermark, so recovery takes the truncation for a torn tail.
name: found.truncated_eligible_replica
title: both replicas stop, and the follower returns first with a truncated log
cluster: {nodes: 5, set: {replica.high.watermark.checkpoint.interval.ms: 5000}}
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 2, configs: {min.insync.replicas: "2"}}]}
script:
  - run: 1s
  - let: {intact: leader(t/0), victim: only(followers(t/0))}
  - kill: "{intact, victim}"
  - {wait: "elr(t/0) == {intact, victim}", message: both can be elected}
  - {fault: disk.truncate, on: victim, params: {path: t-0/00000000000000000000.log, bytes: 1000, restart: false}}
  - start: victim
  - {wait: "leads(victim, t/0)", message: it is elected}
  - start: intact
  - {wait: whole(), message: the cluster is healthy}
