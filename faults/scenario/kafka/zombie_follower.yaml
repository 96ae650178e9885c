# KAFKA-6880, KIP-320: fetches carry no leader epoch. KAFKA-9338: fetches within a session are not checked against it.
name: kafka.zombie_follower
title: a follower that has missed two elections keeps fetching
cluster:
  nodes: 3
  set:
    zookeeper.session.timeout.ms: 3000
    auto.leader.rebalance.enable: false
    replica.lag.time.max.ms: 60000
workload: {rate: 20, idempotence: false, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - clients: off
  - let: {first: "replicas(t/0)[0]", second: "replicas(t/0)[1]", zombie: "replicas(t/0)[2]"}
  - send: {topic: t, count: 3}
  - hold: {as: short, api: Fetch, reply: true, from: first, to: second, count: 1000}
  - send: {topic: t, within: 500ms}
  - {wait: "end(zombie, t/0) > end(second, t/0) and end(zombie, t/0) == end(first, t/0)", message: one follower has an uncommitted record}
  - hold: {as: stale, api: Fetch, from: zombie, to: first, count: 1000}
  - cut: {from: zombie, to: zookeeper}  # while it is registered, the controller would send it the next election
  - {wait: "fenced(zombie)", message: the follower's session has expired}
  - run: 1s  # a controller of 2.1.0 that loses its session while it handles that failure never registers again
  - cut: {from: first, to: zookeeper}
  - {wait: "isr(t/0) == {second} and leads(second, t/0)", message: the second replica leads alone}
  - release: short
  - heal: {from: first, to: zookeeper}
  - {wait: "first in isr(t/0)", message: the first leader has truncated and rejoined}
  - repeat: {times: 4, do: [{send: {topic: t}}]}
  - cut: {from: second, to: zookeeper}
  - {wait: "leader(t/0) == first and leads(first, t/0)", message: the first replica leads again}
  - release: stale
  - run: 2s  # it fetches in its old epoch
  - heal: {from: zombie, to: zookeeper}
  - {wait: "not fenced(zombie) and zombie in isr(t/0)", message: the follower has rejoined}
  - run: 1s
  - cut: {from: first, to: zookeeper}
  - {wait: "leads(zombie, t/0)", message: the follower leads}
