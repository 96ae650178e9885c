# KAFKA-5494. A broker remembers only the last batch of a producer, so it rejects the retry of an earlier one.
name: kafka.retried_batches
title: the responses to several batches of an idempotent producer are lost
cluster: {nodes: 1}
workload: {rate: 20, producers: 1, linger_ms: 0, max_in_flight: 5, request_timeout_ms: 1000, topics: [{name: t, partitions: 1, replication: 1}]}
script:
  - run: 1s
  - drop: {api: Produce, reply: true, to: clients}
  - run: 4s
