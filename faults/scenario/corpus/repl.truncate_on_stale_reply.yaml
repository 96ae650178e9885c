# A12 (KAFKA-13207): a follower asks the leader that replaced it, and is told where the logs part. The answer is on its
# way for long; meanwhile the follower leads again.
#
# It has a tail that nobody else has, and keeps its place in the ISR because the preferred replica is elected over it.
name: repl.truncate_on_stale_reply
title: a truncation response arrives after the follower has become leader
bug: repl.truncate_on_stale_reply
cluster:
  nodes: 5
  set: {replica.lag.time.max.ms: 60000}
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 1s
  - let: {first: "replicas(t/0)[0]", second: "replicas(t/0)[1]", third: "replicas(t/0)[2]"}
  - make_leader: {node: second, partition: t/0}
  - run: 1s
  - cut: {from: second, to: "{first, third}", listener: replication}
  - {wait: "end(second, t/0) > end(first, t/0) + 3", within: 5s, say: the leader has an unreplicated tail}
  - hold: {as: late, api: Fetch, reply: true, from: first, to: second, count: 1}
  - elect: {partition: t/0}
  - {wait: "leads(first, t/0) and follows(second, t/0) == first", within: 5s, say: the preferred replica leads}
  - heal: {from: second, to: "{first, third}", listener: replication}
  - {wait: held(late) == 1, within: 5s, say: the response is in flight}
  - isolate: {node: first, listener: control}
  - {wait: "leads(second, t/0)", within: 10s, say: the second one leads again}
  - {wait: "hw(second, t/0) > end(first, t/0)", within: 10s, say: it has written and committed}
  - run: 500ms
  - release: late
  - run: 1s
  - heal_all: true
  - run: 2s
