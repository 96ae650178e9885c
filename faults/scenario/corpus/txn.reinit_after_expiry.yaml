# C16 (KAFKA-18019): a producer has aborted and asks for its next epoch, which takes long. Meanwhile another takes its id
# over, and then the id is forgotten, since nobody uses it.
name: txn.reinit_after_expiry
title: a fenced producer returns after its transactional ID has expired
bug: txn.reinit_after_expiry
cluster:
  nodes: 1
  set:
    transaction.state.log.num.partitions: 1
    transaction.abort.timed.out.transaction.cleanup.interval.ms: 500
    transactional.id.expiration.ms: 2000
workload: {producers: 0, linger_ms: 0, request_timeout_ms: 500, delivery_timeout_ms: 1000, topics: [{name: t, partitions: 2, replication: 1}]}
script:
  - txn: {client: a, id: pay, version: 1}
  - drop: {api: Produce, from: a, count: 100}
  - txn: {client: a, send: {t/0: 1}}  # given up: after the abort it needs another epoch
  - drop: {api: InitProducerId, from: a, count: 100}
  - {txn: {client: a, end: abort, within: 30s}, wait: false}
  - run: 1s
  - txn: {client: b, id: pay, version: 1, send: {t/1: 1}, end: commit}
  - {expect: said(b) == 'committed'}
  - run: 4s
  - {expect: not idle(a), say: it is still retrying}
  - heal_all: true
  - {wait: idle(a)}
  - txn: {client: a, send: {t/0: 1}, end: commit}
