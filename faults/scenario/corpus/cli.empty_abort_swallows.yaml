# G5 (librdkafka 1.7.0): a transaction is aborted in a partition that it had joined and not yet written to. The same
# producer's next transaction there commits, and a consumer reads both at once.
name: cli.empty_abort_swallows
title: an empty transaction aborts, and the next one commits
bug: cli.empty_abort_swallows
cluster:
  nodes: 3
  set: {offsets.topic.num.partitions: 1, transaction.state.log.num.partitions: 1, group.initial.rebalance.delay.ms: 0}
workload: {rate: 50, request_timeout_ms: 500, delivery_timeout_ms: 1500, topics: [{name: t, partitions: 2, replication: 3}]}
script:
  - txn: {client: p, id: w, version: 1, send: {t/0: 1}, end: commit}
  - drop: {api: Produce, from: p, count: 1000}
  - txn: {client: p, send: {t/0: 1}, end: abort}
  - heal_all: true
  - txn: {client: p, send: {t/0: 3}, end: commit}
  - run: 500ms
  - member: {client: a, group: g, topics: [t]}
  - {wait: received(a) > 20, say: a consumer reads from the start}
  - run: 500ms
