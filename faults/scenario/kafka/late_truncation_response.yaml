# KAFKA-13207. A replica truncates its log on a response that arrives after it has become the leader.
name: kafka.late_truncation_response
title: the response that reports a divergence arrives after the follower leads again
property: lost-write
cluster:
  nodes: 2
  set:
    process.roles: broker
    broker.session.timeout.ms: 3000
    broker.heartbeat.interval.ms: 500
    auto.leader.rebalance.enable: false
    replica.lag.time.max.ms: 60000
    ordeal.broker.suspicion.timeout.ms: 0
workload:
  idempotence: false
  topics: [{name: t, partitions: 1, replication: 2, configs: {min.insync.replicas: "1"}}]
script:
  - clients: off
  - let: {first: "replicas(t/0)[0]", second: "replicas(t/0)[1]"}
  - send: {topic: t, count: 3}
  - {wait: "acked() == 3 and leads(first, t/0)", message: the preferred replica has acknowledged three records}
  - hold: {as: short, api: Fetch, reply: true, from: first, to: second, count: 1000}
  - send: {topic: t, within: 1s, wait: false}
  - {wait: "end(first, t/0) == 4 and end(second, t/0) == 3", message: one replica lacks the uncommitted record}
  - run: 1s  # the producer stops retrying
  - hold: {as: late, api: Fetch, reply: true, from: second, to: first, count: 1000}
  - hold: {as: request, api: Fetch, from: first, to: second, count: 1000}
  - move: {partition: t/0, to: "{first, second}", first: second}
  - elect: {partition: t/0}
  - {wait: "leads(second, t/0) and held(request) > 0", message: the first leader follows the second}
  - run: 500ms  # a leader applies its election after it reports it
  - release: request
  - {wait: "held(late) > 0", message: the response to its fetch is delayed}
  - release: short
  - move: {partition: t/0, to: "{first, second}", first: first}
  - elect: {partition: t/0}
  - {wait: "leads(first, t/0)", message: it leads again}
  - send: {topic: t, count: 3}
  - {wait: "acked() == 6", message: it has acknowledged further records}
  - release: late
  - run: 1s
