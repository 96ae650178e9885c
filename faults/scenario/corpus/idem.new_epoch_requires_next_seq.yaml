# B3 (KAFKA-12152): a producer gives up a record, which leaves a gap in its sequence that only a new epoch closes. There it
# begins at 0 again, also in the partition that it wrote to before.
name: idem.new_epoch_requires_next_seq
title: a producer abandons a record and continues in a new epoch
bug: idem.new_epoch_requires_next_seq
cluster:
  nodes: 1
  set: {transaction.state.log.num.partitions: 1, transaction.abort.timed.out.transaction.cleanup.interval.ms: 500}
workload: {producers: 0, linger_ms: 0, request_timeout_ms: 500, delivery_timeout_ms: 1000, topics: [{name: t, partitions: 1, replication: 1}]}
script:
  - txn: {client: a, id: pay, version: 1, send: {t/0: 1}, end: commit, owed: true}
  - drop: {api: Produce, from: a, count: 100}
  - txn: {client: a, send: {t/0: 1}}
  - {expect: "said(a) != 'ok'", say: it abandoned the record}
  - heal_all: true
  - txn: {client: a, end: abort}
