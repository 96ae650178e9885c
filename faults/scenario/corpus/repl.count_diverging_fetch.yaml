# A9 (KAFKA-13141): an in-sync follower has a tail of the old epoch that is longer than the new leader's log. Its first
# fetch is answered with where the logs part, and is no progress. The leader dies before the follower has cut anything.
#
# The producers give up on that tail before the leader dies, so that its values are not written again.
name: repl.count_diverging_fetch
title: a new leader receives a fetch from a longer, diverging follower and dies before that follower truncates
bug: repl.count_diverging_fetch
cluster:
  nodes: 5
  set: {replica.lag.time.max.ms: 60000}
workload:
  rate: 50
  linger_ms: 0
  idempotence: false
  max_in_flight: 100
  delivery_timeout_ms: 1000
  topics: [{name: t, partitions: 1, replication: 3}]
script:
  - run: 2s
  - let: {old: "replicas(t/0)[0]", next: "replicas(t/0)[1]", longer: "replicas(t/0)[2]"}
  - {expect: leader(t/0) == old, say: the preferred replica leads}
  - cut: {from: next, to: "{old, longer}", listener: replication}
  - {wait: "end(longer, t/0) > end(next, t/0) + 10", within: 5s, say: one follower has a tail that is not committed}
  - clients: off
  - {wait: unacked() == 0, within: 10s, say: the producers have abandoned the tail}
  - kill: old
  - {wait: "leads(next, t/0) and follows(longer, t/0) == next", say: the shorter one leads}
  - clients: on
  - {wait: "end(next, t/0) > hw(next, t/0) + 3", within: 5s, say: the new leader has appended records}
  - hold: {as: late, api: Fetch, reply: true, from: next, to: longer, count: 1000}
  - heal: {from: next, to: longer, listener: replication}
  - {wait: held(late) > 0, within: 5s, say: the longer one has fetched}
  - run: 50ms  # what is acknowledged reaches the clients
  - kill: next
  - {wait: "leads(longer, t/0)", say: the longer one leads}
  - run: 1s
  - heal_all: true
  - start: "{old, next}"
  - run: 2s
