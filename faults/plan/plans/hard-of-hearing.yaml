name: hard-of-hearing
description: >-
  An in-sync replica receives no metadata from the controller while leadership moves away and back. It keeps fetching in
  the first leader epoch, with a log tail that the others have discarded, so its fetches must not count as progress.
  Finally it becomes the leader.
min_faults: 5
workload: {partitions: 1, rf: 3, rate: 100, value_size: 200, linger_ms: 0, idempotence: false, max_in_flight: 100, delivery_timeout_ms: 1000, librdkafka: {batch.num.messages: 1}}
cluster:
  nodes: 5
  config: {replica.lag.time.max.ms: 60000, broker.session.timeout.ms: 60000}
steps:
  - id: short
    seed: 7
    when: 4s
    do: net.partition
    on: {from: leader(t/0), to: followers(t/0) - one(followers(t/0))}
    params: {shape: link, listeners: [replication]}
    hold: 4s
    required: true
  - id: deaf
    seed: 7
    when: {after: short, phase: begin}
    do: net.partition
    on: {from: one(followers(t/0)), to: all}
    params: {shape: link, listeners: [control], purge: false}
    hold: 12s
    required: true
  - id: first
    when: {after: short, phase: begin, delay: 2s}
    do: proc.kill
    on: leader(t/0)
    hold: 2s
    required: true
  - id: second
    when: {after: first, phase: heal, delay: 2s}
    do: proc.kill
    on: leader(t/0)
    hold: 8s
    required: true
  - id: third
    when: {after: second, phase: begin, delay: 4s}
    do: proc.kill
    on: leader(t/0)
    hold: 5s
    required: true
