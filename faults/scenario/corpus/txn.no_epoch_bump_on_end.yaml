# C1 (KAFKA-17754): the first request to commit is late. The client asks again, is answered, and begins its next
# transaction, which the late request then commits halfway.
name: txn.no_epoch_bump_on_end
title: a delayed commit request arrives while the next transaction is open
bug: txn.no_epoch_bump_on_end
cluster:
  nodes: 1
  set: {transaction.state.log.num.partitions: 1, transaction.abort.timed.out.transaction.cleanup.interval.ms: 500}
workload: {producers: 0, linger_ms: 0, request_timeout_ms: 1000, topics: [{name: t, partitions: 1, replication: 1}]}
script:
  - txn: {client: a, id: pay, version: 2, send: {t/0: 1}}
  - hold: {as: late, api: EndTxn, from: a}
  - txn: {client: a, end: commit}
  - {expect: "said(a) == 'committed' and held(late) == 1", say: it retried and got a response}
  - txn: {client: a, send: {t/0: 1}}
  - release: late
  - run: 300ms
  - txn: {client: a, send: {t/0: 1}, end: abort}
