# G2 (KAFKA-19012): a request got no answer. While its batch waits to be sent again, its buffer is used for another
# partition's records.
name: cli.reuse_inflight_buffer
title: the leader of one partition stops responding while that of another continues
bug: cli.reuse_inflight_buffer
cluster:
  nodes: 3
  set: {replica.lag.time.max.ms: 30000}
workload: {rate: 100, producers: 1, linger_ms: 0, request_timeout_ms: 500, topics: [{name: t, partitions: 3, replication: 3}]}
script:
  - run: 1s
  - drop: {api: Produce, from: clients, to: leader(t/0), count: 1000}
  - run: 2s
  - heal_all: true
  - run: 2s
