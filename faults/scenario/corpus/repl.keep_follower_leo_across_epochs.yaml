# A18a: a replica is moved away from a log that rests, deletes it, and is moved back. No record reaches it. If its leader
# still knows how far it once was, it joins the ISR empty, and is the first to be elected.
name: repl.keep_follower_leo_across_epochs
title: a replica is removed and added again, and its leader dies before it has replicated anything
bug: repl.keep_follower_leo_across_epochs
cluster:
  nodes: 5
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 2s
  - let: {old: leader(t/0), before: replicas(t/0), mover: "replicas(t/0)[2]"}
  - clients: "off"
  - run: 1s
  - move: {partition: t/0, to: "before - {mover}"}
  - {wait: "not (mover in replicas(t/0))", say: the replica has left}
  - run: 1s
  - hold: {api: Fetch, reply: true, from: old, to: mover, count: 1000, as: copies}
  - move: {partition: t/0, to: before, first: mover}
  - run: 2s
  - kill: old
  - {wait: "leader(t/0) != old and leader(t/0) != 0", say: another leader is elected}
  - heal_all: true
  - clients: "on"
  - start: old
  - run: 2s
