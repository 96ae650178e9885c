# A1 (KIP-101 scenario 1, KAFKA-1211): the followers hold a record but have not heard that it is committed. The leader
# dies; the follower that does not win cuts to its own high watermark; the winner dies before it could fetch again.
name: repl.truncate_to_hw
title: two leaders die in succession before the third replica fetches again
bug: repl.truncate_to_hw
cluster:
  nodes: 3
  # A follower learns the high watermark only from its next response, which an idle leader sends after this wait.
  set: {replica.lag.time.max.ms: 30000, replica.fetch.wait.max.ms: 10000}
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 2s
  - let: {old: leader(t/0), others: followers(t/0)}
  - clients: off
  - wait: "unacked() == 0 and all(x in others: hw(x, t/0) == end(old, t/0) and end(x, t/0) == end(old, t/0))"
    say: the followers have caught up
  - send: {topic: t, count: 1}
  - cut: {from: old, to: others, listener: replication}
  - cut: {from: "others[0]", to: "others[1]", listener: replication}
  - wait: "all(x in others: hw(x, t/0) < hw(old, t/0) and flushed(x, t/0) >= hw(old, t/0))"
    within: 2s
    say: the followers have a record but have not learned that it is committed
  - kill: old
  - {wait: "leader(t/0) != old and leader(t/0) != 0", say: a second leader is elected}
  - let: {second: leader(t/0), third: "only(others - {second})"}
  - {wait: "follows(third, t/0) == second", within: 10s, say: the third node follows the second}
  - start: old  # a vote for the quorum; it cannot fetch
  - {wait: serving(old), say: the first node is back}
  - kill: second
  - {wait: leader(t/0) == third, say: a third leader is elected}
  - heal_all: true
  - run: 1s
