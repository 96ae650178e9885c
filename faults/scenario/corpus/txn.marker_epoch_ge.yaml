# C17 (KAFKA-19446): a marker is late. It was asked for again and written, and the producer has begun its next transaction
# in the epoch that the marker names.
name: txn.marker_epoch_ge
title: a delayed marker arrives while the next transaction is open
bug: txn.marker_epoch_ge
cluster:
  nodes: 1
  set: {transaction.state.log.num.partitions: 1, transaction.abort.timed.out.transaction.cleanup.interval.ms: 500}
workload: {producers: 0, linger_ms: 0, request_timeout_ms: 1000, topics: [{name: t, partitions: 1, replication: 1}]}
script:
  - txn: {client: a, id: pay, version: 2, send: {t/0: 1}}
  - hold: {as: late, api: WriteTxnMarkers}
  - txn: {client: a, end: commit}
  - run: 11s  # it is asked for again after ten seconds
  - txn: {client: a, send: {t/0: 1}}
  - {expect: "said(a) == 'ok' and held(late) == 1"}
  - release: late
  - run: 300ms
  - txn: {client: a, end: abort}
