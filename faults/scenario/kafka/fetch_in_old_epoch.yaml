# Kip320FirstTry.tla. A leader rejects the fetch of an earlier epoch, but counts its offset towards the high watermark.
name: kafka.fetch_in_old_epoch
title: an in-sync follower with late metadata fetches past a record that it lacks, and is elected
property: lost-write
cluster:
  nodes: 3
  set:
    process.roles: broker
    broker.session.timeout.ms: 60000  # Ordeal's broker sends no heartbeats while its metadata is late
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
  - let: {first: "replicas(t/0)[0]", second: "replicas(t/0)[1]", deaf: "replicas(t/0)[2]"}
  - send: {topic: t, count: 3}
  - {wait: "acked() == 3 and leads(first, t/0)", message: the preferred replica has acknowledged three records}
  - hold: {as: short, api: Fetch, reply: true, from: first, to: second, count: 1000}
  - send: {topic: t, within: 1s, wait: false}
  - {wait: "end(deaf, t/0) == 4 and end(second, t/0) == 3", message: one replica lacks the uncommitted record}
  - run: 1s  # the producer stops retrying
  - hold: {as: stale, api: Fetch, from: deaf, to: first, count: 1000}
  - {expect: "not (controller() in nodes())", message: the controller is a dedicated node}  # a voter would elect another one
  - hold: {as: metadata, api: Fetch, from: deaf, to: controller(), count: 1000}  # a KRaft broker fetches its metadata
  - {net.message: {from: controller(), to: deaf}, params: {action: hold, count: 100000}, as: updates}  # Ordeal's broker is sent it
  - {wait: "held(metadata) + held(updates) > 0", message: its metadata is delayed}
  - {wait: "held(stale) > 0", message: its next fetch is delayed}
  - move: {partition: t/0, to: "{first, second, deaf}", first: second}
  - elect: {partition: t/0}
  - {wait: "leads(second, t/0) and end(first, t/0) == 3", message: the first leader has truncated the record}
  - release: short
  - move: {partition: t/0, to: "{first, second, deaf}", first: first}
  - elect: {partition: t/0}
  - {wait: "leads(first, t/0) and follows(second, t/0) == first", message: it leads again}
  - send: {topic: t, within: 30s, wait: false}
  - {wait: "end(second, t/0) == 4 and deaf in isr(t/0)", message: another record at that offset waits for the follower}
  - hold: {as: response, api: Fetch, reply: true, from: first, to: deaf, count: 1000}
  - release: stale
  - {wait: "held(response) > 0", message: the leader has handled the fetch}
  - run: 500ms
  - {wait: "hw(first, t/0) < 4 or acked() == 4", message: the record is acknowledged if it is committed}
  - move: {partition: t/0, to: "{first, second, deaf}", first: deaf}
  - elect: {partition: t/0}
  - release: metadata
  - release: updates
  - {wait: "leads(deaf, t/0)", message: the follower leads}
  - heal_all: true
  - let: {before: acked()}
  - send: {topic: t, count: 3}
  - {wait: "leader(t/0) == deaf and acked() >= before + 3", message: the other replicas have followed it}
