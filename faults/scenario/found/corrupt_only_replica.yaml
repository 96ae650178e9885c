# The only replica never discards its log, so every record is there once the file has been restored.
name: found.corrupt_only_replica
title: a bit flips in a partition without other replicas, and is restored after a restart
cluster: {nodes: 3, set: {min.insync.replicas: 1}}
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 1}]}
script:
  - run: 1s
  - clients: off
  - let: {victim: leader(t/0), written: "hw(victim, t/0)"}
  - disk: {node: victim, fault: flip, path: t-0/00000000000000000000.log, offset: 70}
  - {wait: "count(partition.corrupt) == 1", message: it detects the corruption}
  - run: 1s
  - {expect: "leads(victim, t/0)", message: it still leads}
  - kill: victim
  - start: victim
  - {wait: "count(partition.offline) == 1", message: it does not truncate the log}
  - kill: victim
  - disk: {node: victim, fault: flip, path: t-0/00000000000000000000.log, offset: 70}
  - start: victim
  - {wait: "end(victim, t/0) >= written", message: it has every record}
  - clients: on
