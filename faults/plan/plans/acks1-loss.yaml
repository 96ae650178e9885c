name: acks1-loss
description: >-
  Loses writes on purpose. A leader that is isolated from the other brokers keeps acknowledging writes (acks=1) until
  they elect a new leader, and those writes are lost when the network heals. acks=1 allows this; the `durable`
  guarantees do not.
min_faults: 1
workload:
  acks: 1
  idempotence: false
steps:
  - id: depose
    when: 5s
    do: net.partition
    on: leader
    params: {shape: brokers-not-clients}
    hold: 15s
    required: true
