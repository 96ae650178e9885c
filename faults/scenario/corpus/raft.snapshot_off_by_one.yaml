# F9 (KAFKA-14238, KAFKA-14618): a node that is far behind gets a snapshot while the leader's last entry is not
# committed yet. The snapshot must not claim that entry.
name: raft.snapshot_off_by_one
title: a returning node receives a snapshot while entries are in flight
bug: raft.snapshot_off_by_one
cluster:
  nodes: 3
  set: {controller.quorum.fetch.timeout.ms: 4000, ordeal.metadata.log.max.entries: 8}
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 2s
  - let: {first: controller()}
  - let: {behind: "(nodes() - {first})[0]", other: "(nodes() - {first})[1]"}
  - kill: behind
  - repeat:
      times: 12
      do:
        - alter: {topic: t, set: {retention.ms: 700000000}}
        - alter: {topic: t, set: {retention.ms: 800000000}}
  - {expect: controller() == first, say: the controller stayed}
  # Nothing is committed any more, and the fencing of the other node waits for it.
  - let: {before: raft_end(first)}
  - isolate: {node: other, listener: control}
  - {wait: "raft_end(first) > before", within: 5s, say: an entry is in flight}
  - start: behind
  - {wait: "raft_end(behind) >= before", within: 10s, say: the snapshot is there}
  - run: 1s
  - heal_all: true
  - run: 3s
