# A leader with a corrupt batch hands over and copies the log again. A power cut during the repair loses nothing.
name: found.corrupt_leader
title: a bit flips in the leader's log, and its power fails during the repair
cluster: {nodes: 3}
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3, configs: {min.insync.replicas: "2"}}]}
script:
  - run: 1s
  - clients: off
  - let: {victim: leader(t/0)}
  - disk: {node: victim, fault: flip, path: t-0/00000000000000000000.log, at: value}
  - {wait: "count(partition.quarantined, n=victim) == 1", every: step, message: it begins to replace its log}
  - {expect: "not (victim in (isr(t/0) | elr(t/0)))", message: it cannot be elected}
  - {crash: victim, call: 3}
  - {wait: down(victim), message: its power fails}
  - start: victim
  - {wait: "whole() and count(partition.repaired, n=victim) == 1", within: 30s, message: it is repaired}
  - clients: on
  - make_leader: {node: victim, partition: t/0}
  - run: 500ms
