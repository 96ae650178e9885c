name: late-proposal
description: >-
  A leader that has lost its followers requests a smaller ISR, but its traffic to the other brokers is blocked. A new
  leader is elected and makes progress. The stale request arrives when the link heals.
min_faults: 3
workload: {partitions: 1, rf: 3, rate: 500, request_timeout_ms: 1000}
cluster:
  nodes: 5
  min_isr: 1
  config: {replica.lag.time.max.ms: 700, broker.session.timeout.ms: 2500, controller.quorum.fetch.timeout.ms: 8000, controller.quorum.election.timeout.ms: 4000}
steps:
  - id: mute
    when: 5s
    do: net.simplex
    on: {from: leader(t/0), to: all - leader(t/0)}
    params: {listeners: [control], purge: false}
    hold: 6s
    required: true
  - id: apart
    when: {after: mute, phase: begin}
    do: net.partition
    on: {from: leader(t/0), to: followers(t/0)}
    params: {shape: link, listeners: [replication]}
    hold: 8s
    required: true
  - id: gone
    when: {after: mute, phase: begin, delay: 100ms}
    do: net.partition
    on: {from: clients, to: leader(t/0)}
    params: {shape: client-broker}
    hold: 7s
    required: true
