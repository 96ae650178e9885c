# KAFKA-17754 on a correct broker. Under version 1 of the transaction protocol a producer keeps its epoch, so a request to
# commit that comes late looks like one for the next transaction, and commits what is there of it. The client aborts that
# transaction, and the first half of it is committed all the same: Kafka's own doing, shown as allowed.
name: protocol.late_commit_version_1
title: a delayed commit request arrives during the next transaction, which has the same producer epoch
cluster:
  nodes: 1
  set: {transaction.state.log.num.partitions: 1}
workload: {producers: 0, linger_ms: 0, request_timeout_ms: 1000, topics: [{name: t, partitions: 1, replication: 1}]}
script:
  - txn: {client: a, id: pay, version: 1, send: {t/0: 1}}
  - hold: {as: late, api: EndTxn, from: a}
  - txn: {client: a, end: commit}
  - {expect: "said(a) == 'committed' and held(late) == 1", say: it retried and got a response}
  - txn: {client: a, send: {t/0: 1}}
  - release: late
  - run: 300ms
  - txn: {client: a, send: {t/0: 1}, end: abort}
