name: zombie-controller
description: >-
  Isolates the controller from the other brokers, but not from clients. It may record a smaller ISR for the partitions
  that it leads, but cannot commit that change and must not act on it, because another broker takes over with the old
  ISR. The minimum ISR size is 1.
min_faults: 1
workload: {rate: 1000}
cluster:
  min_isr: 1
  config: {replica.lag.time.max.ms: 600, controller.quorum.fetch.timeout.ms: 3000, controller.quorum.election.timeout.ms: 500}
steps:
  - id: zombie
    when: 5s
    do: net.partition
    on: controller
    params: {shape: brokers-not-clients}
    hold: 8s
    required: true
