# G4 (KAFKA-12257, KAFKA-13488): a producer knows who leads a topic, in an epoch above the first. The topic is deleted and created anew
# where that broker has no part in it; its epochs begin at 0 again. Nothing was ever written to the first one: too few replicas.
name: cli.ignore_topic_id
title: a topic is recreated with a different leader
bug: cli.ignore_topic_id
cluster: {nodes: 3, set: {replica.lag.time.max.ms: 500}}
workload:
  rate: 20
  producers: 1
  linger_ms: 0
  request_timeout_ms: 500
  delivery_timeout_ms: 1000
  topics: [{name: t, partitions: 1, replication: 3, configs: {min.insync.replicas: 3}}]
script:
  - clients: off
  - let: {first: leader(t/0)}
  - kill: first
  - {wait: "not leader(t/0) in {0, first}", say: the epoch is not the first}
  - let: {known: leader(t/0)}
  - clients: on
  - run: 1s  # refused, and the producer knows the leader now
  - clients: off
  - run: 2s
  - start: first
  - {wait: whole(), within: 30s}
  - delete: {topic: t}
  - kill: known
  - {wait: fenced(known)}
  - create: {topic: t, partitions: 1, replication: 2, set: {min.insync.replicas: 1}}
  - {wait: "not leader(t/0) in {0, known}"}
  - start: known
  - {wait: whole(), within: 30s}
  - clients: on
  - run: 3s
