# B11 (librdkafka 1.9.0) takes two: a broker that starts says that it knows no topic, and a producer that hears so begins its
# sequences anew. The broker takes its next record for the repetition of an old one.
name: cli.drop_seq_on_unknown_topic
title: a producer fetches metadata from a broker that has just started
bug: cli.drop_seq_on_unknown_topic
with: [meta.unknown_topic_on_boot]
cluster: {nodes: 3}
workload: {rate: 2, producers: 1, value_size: 17000, linger_ms: 0, request_timeout_ms: 500, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - let: {old: leader(t/0), others: followers(t/0)}
  - {wait: "end(old, t/0) == 2", within: 5s, say: two batches are there}
  - clients: off
  - kill: old
  - {wait: "leader(t/0) in others"}
  - drop: {api: broker_heartbeat, from: old, count: 1000}  # it serves, and nobody counts it in yet
  - cut: {from: clients, to: others, listener: client}
  - start: old
  - run: 500ms
  - clients: on
  - run: 1s
  - heal_all: true
  - {wait: whole(), within: 30s}
  - run: 3s
