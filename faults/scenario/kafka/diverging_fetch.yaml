# KAFKA-13141. The leader reports a diverging epoch to a follower, but first counts the follower's offset towards the high watermark.
name: kafka.diverging_fetch
title: a follower with a longer, divergent log fetches once, and is elected before it truncates
cluster:
  nodes: 3
  set:
    zookeeper.session.timeout.ms: 3000
    auto.leader.rebalance.enable: false
    replica.lag.time.max.ms: 60000
    min.insync.replicas: 1
workload: {rate: 20, idempotence: false, request_timeout_ms: 20000, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - clients: off
  - let: {first: "replicas(t/0)[0]", second: "replicas(t/0)[1]", longer: "replicas(t/0)[2]"}
  - send: {topic: t, count: 3}
  - hold: {as: short, api: Fetch, reply: true, from: first, to: second, count: 1000}
  - send: {topic: t, count: 6, within: 500ms}
  - {wait: "end(longer, t/0) > end(second, t/0) + 2", message: one follower has uncommitted records}
  - hold: {as: request, api: Fetch, from: longer, to: second}
  - hold: {as: response, api: Fetch, reply: true, from: second, to: longer, count: 1000}
  - kill: first
  - {wait: "leads(second, t/0) and held(request) > 0", message: the longer replica follows the second}
  - send: {topic: t, count: 2, within: 15s, wait: false}
  - {wait: "end(second, t/0) > hw(second, t/0)", message: the new leader has appended records}
  - release: request
  - {wait: "held(response) > 0", message: the leader has handled the fetch}
  - run: 1s
  - kill: second
  - {wait: "leads(longer, t/0)", message: the longer replica leads}
