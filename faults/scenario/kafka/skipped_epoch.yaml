# A broker that applies two elections together succeeds itself as the leader, and retains its followers' positions although they
# have truncated in between.
name: kafka.skipped_epoch
title: leadership moves away and back while the leader's metadata is late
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
  topics: [{name: t, partitions: 1, replication: 3, configs: {min.insync.replicas: "2"}}]
script:
  - clients: off
  - let: {first: "replicas(t/0)[0]", short: "replicas(t/0)[1]", truncated: "replicas(t/0)[2]"}
  - send: {topic: t, count: 3}
  - {wait: "acked() == 3 and leads(first, t/0)", message: the preferred replica has acknowledged three records}
  - hold: {as: tail, api: Fetch, reply: true, from: first, to: short, count: 1000}
  - {expect: "not (controller() in nodes())", message: the controller is a dedicated node}  # a voter would elect another one
  - hold: {as: metadata, api: Fetch, from: first, to: controller(), count: 1000}  # a KRaft broker fetches its metadata
  - {net.message: {from: controller(), to: first}, params: {action: hold, count: 100000}, as: updates}  # Ordeal's broker is sent it
  - {wait: "held(metadata) + held(updates) > 0", message: its metadata is delayed}
  - send: {topic: t, within: 30s, wait: false}
  - {wait: "end(truncated, t/0) == 4 and end(short, t/0) == 3", message: one follower has an uncommitted record}
  - delay: {as: position, api: Fetch, from: truncated, to: first, by: 1ms, count: 1000}
  - {wait: "held(position) > 0", message: it has reported its position to the leader}
  - release: position
  - move: {partition: t/0, to: "{first, short, truncated}", first: short}
  - elect: {partition: t/0}
  - {wait: "leads(short, t/0) and end(truncated, t/0) == 3", message: it has truncated that record}
  - hold: {as: stalled, api: Fetch, from: truncated, to: first, count: 1000}
  - move: {partition: t/0, to: "{first, short, truncated}", first: first}
  - elect: {partition: t/0}
  - {wait: "follows(short, t/0) == first and end(first, t/0) == 4", message: the first leader is elected again}
  - release: metadata
  - release: updates
  - release: tail
  - {wait: "end(short, t/0) == 4 and end(truncated, t/0) == 3", message: one follower has copied the record}
  - run: 1s
  - {wait: "hw(first, t/0) < 4 or unacked() == 0", message: the write has ended if the record is committed}
  - move: {partition: t/0, to: "{first, short, truncated}", first: truncated}
  - elect: {partition: t/0}
  - {wait: "leads(truncated, t/0)", message: the in-sync replica without the record leads}
  - heal_all: true
  - let: {before: acked()}
  - send: {topic: t, count: 3}
  - {wait: "leader(t/0) == truncated and acked() >= before + 3", message: the other replicas have followed it}
