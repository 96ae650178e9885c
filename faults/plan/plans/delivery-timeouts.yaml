name: delivery-timeouts
description: >-
  Withholds a leader's responses for longer than the producers' delivery timeout, which it lowers to 3 s. A producer
  that gives up a record begins a new epoch, and librdkafka then sends the other records in flight again. They can be
  written twice although idempotence is on.
min_faults: 1
workload: {partitions: 2, rate: 500, delivery_timeout_ms: 3000, request_timeout_ms: 1000}
steps:
  - {id: outage, when: 3s, do: net.simplex, on: {from: leader(t/0), to: clients}, hold: 3s, required: true}
