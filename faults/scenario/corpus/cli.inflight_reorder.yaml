# G1 (KAFKA-3197, KAFKA-1762): without idempotence, order rests on having one request in flight. The first of several is
# damaged on its way and refused; it comes again behind those that were accepted.
name: cli.inflight_reorder
title: a produce request is corrupted in transit and retried
bug: cli.inflight_reorder
cluster:
  nodes: 3
  network: {latency: [10ms, 12ms]}
workload: {rate: 400, producers: 1, linger_ms: 0, value_size: 400, idempotence: false, max_in_flight: 1, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 1s
  - damage: {api: Produce, from: clients}
  - run: 1s
