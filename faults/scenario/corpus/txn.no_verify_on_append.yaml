# C2 (KAFKA-14402): a record is late. Its producer has given it up and aborted; nobody will ever end what the record opens.
name: txn.no_verify_on_append
title: a record arrives after its transaction was aborted
bug: txn.no_verify_on_append
cluster:
  nodes: 1
  set: {transaction.state.log.num.partitions: 1, transaction.abort.timed.out.transaction.cleanup.interval.ms: 500}
workload: {producers: 0, linger_ms: 0, request_timeout_ms: 500, delivery_timeout_ms: 1000, topics: [{name: t, partitions: 2, replication: 1}]}
script:
  - txn: {client: a, id: pay, version: 1, timeout: 3s}
  - hold: {as: late, api: Produce, from: a, count: 100}
  - txn: {client: a, send: {t/0: 1}}
  - {expect: "said(a) != 'ok'", say: it abandoned the record}
  - txn: {client: a, end: abort}
  - {expect: said(a) == 'aborted'}
  - release: late
  - run: 300ms
  - txn: {client: a, send: {t/1: 1}, end: commit}
  - run: 500ms
