# The same schedule under version 2 (KIP-890): every end of a transaction gives its producer another epoch, so the late
# request names one that is over, and nothing happens.
name: protocol.late_commit_version_2
title: a delayed commit request arrives during the next transaction, which has a new producer epoch
cluster:
  nodes: 1
  set: {transaction.state.log.num.partitions: 1}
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
