# A17 (KAFKA-2143, KAFKA-9491): a follower is ahead of its leader. It has to cut what the leader does not have; if it
# starts over instead it is an empty member of the ISR for a while, and the leader dies in that while.
#
# It keeps its place in the ISR because the preferred replica is elected over it.
name: repl.oor_resets_to_start
title: a follower is ahead of its leader, which dies after the follower has truncated
bug: repl.oor_resets_to_start
cluster:
  nodes: 5
  set: {replica.lag.time.max.ms: 60000}
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 1s
  - let: {first: "replicas(t/0)[0]", second: "replicas(t/0)[1]"}
  - make_leader: {node: second, partition: t/0}
  - run: 1s
  - cut: {from: second, to: "nodes() - {second}", listener: replication}
  - {wait: "end(second, t/0) > end(first, t/0) + 3", within: 5s, say: the leader has an unreplicated tail}
  - clients: off
  - let: {tail: "end(second, t/0)"}
  - elect: {partition: t/0}
  - {wait: "leads(first, t/0) and follows(second, t/0) == first", within: 5s, say: the preferred replica leads}
  - heal: {from: second, to: first, listener: replication}
  - {wait: "end(second, t/0) < tail", within: 10s, every: step, say: the second one has truncated its log}
  - kill: first
  - {wait: "leads(second, t/0)", say: the second one leads again}
  - heal_all: true
  - clients: on
  - run: 1s
  - start: first
  - run: 2s
