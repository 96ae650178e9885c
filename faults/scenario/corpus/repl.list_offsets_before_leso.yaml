# A16 (KIP-207): a leader tells clients an end offset and dies; its successor, which has the records but has not heard
# that they are committed, is asked for the end.
name: repl.list_offsets_before_leso
title: a leader returns an end offset and dies, and its successor is queried before any follower fetches
bug: repl.list_offsets_before_leso
cluster:
  nodes: 3
  set: {replica.lag.time.max.ms: 30000}
workload: {rate: 50, linger_ms: 0, list_end_interval_ms: 50, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 2s
  - let: {old: leader(t/0), others: followers(t/0)}
  - wait: "all(x in others: hw(x, t/0) < hw(old, t/0) and flushed(x, t/0) >= hw(old, t/0))"
    within: 10s
    every: step
    say: the followers have a record but have not learned that it is committed
  - cut: {from: old, to: others, listener: replication}
  - cut: {from: "others[0]", to: "others[1]", listener: replication}
  - run: 300ms  # the watcher hears the end from the old leader
  - kill: old
  - {wait: "leader(t/0) != old and leader(t/0) != 0", say: a new leader is elected}
  - run: 3s
  - heal_all: true
  - run: 1s
