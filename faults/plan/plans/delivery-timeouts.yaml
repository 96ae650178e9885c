name: delivery-timeouts
description: >-
  Pauses the followers of a partition for longer than the producers' delivery timeout, which it lowers to 3 s. A producer
  that gives up a record begins a new epoch, and librdkafka then sends the other records in flight again. They can be
  written twice although idempotence is on.
min_faults: 1
workload: {partitions: 6, rate: 1000, delivery_timeout_ms: 3000, request_timeout_ms: 1000}
steps:
  - {id: outage, when: 3s, do: proc.pause, on: followers(t/0), hold: 7s, required: true}
