# If recovery took the corrupt batch for a torn tail, this replica would be elected from the ELR with half of its log.
name: found.corrupt_eligible_replica
title: both replicas stop, and the one with a flipped bit returns first
cluster: {nodes: 5}
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 2, configs: {min.insync.replicas: "2"}}]}
script:
  - run: 1s
  - let: {intact: leader(t/0), victim: only(followers(t/0))}
  - kill: "{intact, victim}"
  - {wait: "elr(t/0) == {intact, victim}", message: both can be elected}
  - disk: {node: victim, fault: flip, path: t-0/00000000000000000000.log, at: value}
  - start: victim
  - {wait: serving(victim), message: the broker starts}
  - run: 1s
  - {expect: "count(partition.quarantined) == 0", message: it retains its log while the other replica is down}
  - start: intact
  - {wait: "whole() and count(partition.repaired, n=victim) == 1", message: it is repaired}
