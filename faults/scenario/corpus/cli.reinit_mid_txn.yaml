# G7 (librdkafka #3575): one record of a transaction cannot be delivered, which leaves a gap in the sequences. The producer
# begins anew in the middle of the transaction, and commits it all the same.
name: cli.reinit_mid_txn
title: a producer cannot reach one partition's leader until its record expires
bug: cli.reinit_mid_txn
cluster:
  nodes: 3
  set: {offsets.topic.num.partitions: 1, transaction.state.log.num.partitions: 1, group.initial.rebalance.delay.ms: 0}
workload: {rate: 50, request_timeout_ms: 500, delivery_timeout_ms: 1500, topics: [{name: t, partitions: 2, replication: 3}]}
script:
  - txn: {client: p, id: w, timeout: 30s, send: {t/0: 1}}
  - {expect: leader(t/0) != leader(t/1), say: there are two leaders}
  - drop: {api: Produce, from: p, to: leader(t/1), count: 1000}
  - txn: {client: p, send: {t/1: 1}}
  - heal_all: true
  - txn: {client: p, send: {t/0: 1}, end: commit}
  - txn: {client: p, send: {t/0: 1}, end: commit}
  - run: 500ms
