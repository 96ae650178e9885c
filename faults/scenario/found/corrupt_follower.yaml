# The CRC does not cover the leader epoch, and no client reads from this follower. The scrubber detects the corruption.
name: found.corrupt_follower
title: the leader epoch of a batch flips in a follower's sealed segment
cluster: {nodes: 3, set: {log.segment.bytes: 2000}}
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3, configs: {min.insync.replicas: "2"}}]}
script:
  - run: 1s
  - clients: off
  - let: {victim: "replicas(t/0)[1]"}
  - disk: {node: victim, fault: flip, path: t-0/00000000000000000000.log, offset: 15}
  - {wait: "count(partition.repaired, n=victim) == 1", message: it is repaired}
  - clients: on
  - make_leader: {node: victim, partition: t/0}
  - run: 500ms
