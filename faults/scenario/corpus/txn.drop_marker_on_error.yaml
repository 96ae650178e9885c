# C14 (KAFKA-5610): the request for a marker is lost on its way. Without the marker readers wait for ever.
name: txn.drop_marker_on_error
title: a request to write a marker is lost
bug: txn.drop_marker_on_error
cluster:
  nodes: 1
  set: {transaction.state.log.num.partitions: 1, transaction.abort.timed.out.transaction.cleanup.interval.ms: 500}
workload: {producers: 0, linger_ms: 0, request_timeout_ms: 1000, topics: [{name: t, partitions: 1, replication: 1}]}
script:
  - txn: {client: a, id: pay, version: 2, timeout: 5s, send: {t/0: 1}}
  - drop: {api: WriteTxnMarkers}
  - txn: {client: a, end: commit}
  - {expect: said(a) == 'committed'}
  - run: 12s  # it is asked for again after ten seconds
