# KAFKA-7415. A leader records an epoch only with its first record. It cannot say where a later epoch than that ends, so the
# follower falls back to its high watermark. KAFKA-2143: a follower that is ahead of its leader discards its whole log.
name: kafka.epoch_without_records
title: a follower has a record of an epoch that the new leader never saw, and is elected right after it truncates
property: lost-write
cluster:
  nodes: 4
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
  topics: [{name: t, partitions: 1, replication: 4, configs: {min.insync.replicas: "1"}}]
script:
  - clients: off
  - let: {first: "replicas(t/0)[0]", second: "replicas(t/0)[1]", third: "replicas(t/0)[2]", fourth: "replicas(t/0)[3]"}
  - send: {topic: t, count: 3}
  - {wait: "acked() == 3 and leads(first, t/0)", message: the preferred replica has acknowledged three records}
  - hold: {as: paused, api: Fetch, from: "{second, third, fourth}", to: first, count: 1000}
  - {wait: "held(paused) >= 3", message: no follower has a fetch in progress}
  - send: {topic: t, within: 30s, wait: false}
  - {wait: "end(first, t/0) == 4", message: the leader has appended a fourth record}
  - hold: {as: watermark, api: Fetch, reply: true, from: first, to: "{second, third, fourth}", skip: 1, count: 1000}
  - release: paused
  - {wait: "acked() == 4 and all(x in followers(t/0): hw(x, t/0) == 3)", message: no follower has learned that the record is committed}
  - {net.message: {from: third, to: second}, params: {action: hold, api: Fetch, count: 1000}}
  - kill: first
  - {wait: "leads(second, t/0)", message: the second replica leads}
  - send: {topic: t, within: 1s, wait: false}
  - {wait: "end(fourth, t/0) == 5 and end(third, t/0) == 4 and hw(fourth, t/0) == 3", message: one follower has a record of that epoch}
  - run: 1s  # the producer stops retrying
  - delay: {as: lookup, api: OffsetForLeaderEpoch, from: fourth, to: third, by: 1ms, count: 1000}
  - hold: {as: fetch, api: Fetch, from: fourth, to: third, count: 1000}
  - kill: second
  - {wait: "leads(third, t/0) and held(fetch) > 0", message: it follows the third replica}
  # Since KIP-595, fetch responses say where to truncate, so fetches pass one at a time. Ordeal's broker needs two.
  - run: 500ms
  - if: held(lookup) == 0
    then:
      - hold: {as: refetch, api: Fetch, from: fourth, to: third, count: 1000}
      - release: fetch
      - {wait: "held(refetch) > 0", message: it has handled the first response}
      - run: 500ms
      - if: held(lookup) == 0 and end(fourth, t/0) == 5
        then:
          - hold: {as: last, api: Fetch, from: fourth, to: third, count: 1000}
          - release: refetch
          - {wait: "held(last) > 0", message: it has handled the second response}
  - {wait: "end(fourth, t/0) in {0, 3, 4} and end(third, t/0) == 4", message: it has truncated its log}
  - kill: third
  - {wait: "leads(fourth, t/0)", message: it leads}
  - heal_all: true
  - send: {topic: t, count: 5}
