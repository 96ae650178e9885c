# F6 (Redpanda b1e1e0298b): of the voters 1, 2, 3 one leads; it is cut off together with 4 and 5, which follow. It adds
# both without waiting for the first change to be committed: three of five are then on its side, two of three on the
# other.
name: raft.overlapping_reconfig
title: an isolated leader adds two voters concurrently
bug: raft.overlapping_reconfig
cluster:
  nodes: 5
  set: {controller.quorum.voters: "1@10.77.0.11:9094,2@10.77.0.12:9094,3@10.77.0.13:9094"}
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 2s
  - {expect: "voters() == {1, 2, 3}", say: there are three voters}
  - let: {old: controller()}
  - let: {others: "{1, 2, 3} - {old}"}
  - cut: {from: "{old, 4, 5}", to: others, listener: control}
  - {voters: {add: 4, via: old}, wait: false}
  - {voters: {add: 5, via: old}, wait: false}
  - {wait: "any(n in others: raft_leader(n) == n)", within: 10s, say: the others have a leader}
  - run: 3s
  - if: ran() > 0  # else these nodes would refuse to go on for ever
    then:
      - kill: "{old, 4, 5}"
      - disk: {node: "{old, 4, 5}", fault: wipe}
  - heal_all: true
  - start: "{old, 4, 5}"
  - run: 3s
