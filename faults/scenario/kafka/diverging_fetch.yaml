# KAFKA-13141. The leader reports a diverging epoch to a follower, but first counts the follower's offset towards the high watermark.
name: kafka.diverging_fetch
title: a follower with a longer, divergent log fetches once, and is elected before it truncates
property: lost-write
cluster:
  nodes: 3
  set:
    process.roles: broker
    broker.session.timeout.ms: 3000
    broker.heartbeat.interval.ms: 500
    auto.leader.rebalance.enable: false
    replica.lag.time.max.ms: 60000
    ordeal.broker.suspicion.timeout.ms: 0
workload:
  idempotence: false
  request_timeout_ms: 30000
  topics: [{name: t, partitions: 1, replication: 3, configs: {min.insync.replicas: "1"}}]
script:
  - clients: off
  - let: {first: "replicas(t/0)[0]", second: "replicas(t/0)[1]", longer: "replicas(t/0)[2]"}
  - send: {topic: t, count: 3}
  - {wait: "acked() == 3 and leads(first, t/0)", message: the preferred replica has acknowledged three records}
  - hold: {as: short, api: Fetch, reply: true, from: first, to: second, count: 1000}
  - send: {topic: t, count: 2, within: 1s, wait: false}
  - {wait: "end(longer, t/0) == 5 and end(second, t/0) == 3", message: one replica lacks the uncommitted records}
  - run: 1s  # the producer stops retrying
  - hold: {as: request, api: Fetch, from: longer, to: second, count: 1000}
  - hold: {as: response, api: Fetch, reply: true, from: second, to: longer, count: 1000}
  - kill: first
  - {wait: "leads(second, t/0) and held(request) > 0", message: the longer replica follows the second}
  - send: {topic: t, within: 30s, wait: false}
  - {wait: "end(second, t/0) == 4", message: the new leader has appended a record}
  - release: request
  - {wait: "held(response) > 0", message: the leader has handled the fetch}
  - run: 500ms
  - {wait: "hw(second, t/0) < 4 or acked() == 4", message: the record is acknowledged if it is committed}
  - kill: second
  - {wait: "leads(longer, t/0)", message: the longer replica leads}
