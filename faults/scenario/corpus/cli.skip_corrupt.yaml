# G9 (KAFKA-5211, KAFKA-5630, KAFKA-6502): what a consumer fetched is damaged on its way.
name: cli.skip_corrupt
title: a fetched batch is corrupted in transit
bug: cli.skip_corrupt
cluster:
  nodes: 3
  set: {offsets.topic.num.partitions: 1, group.initial.rebalance.delay.ms: 0}
workload: {rate: 50, linger_ms: 0, value_size: 1000, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - member: {client: a, group: g, topics: [t]}
  - {wait: received(a) > 20, say: it reads}
  - damage: {api: Fetch, reply: true, to: a}
  - run: 1s
