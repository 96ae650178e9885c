# C17 (KAFKA-19999): a marker is written and the answer lost. It is asked for again, and has to count as written.
name: txn.marker_retry_rejected
title: the response to a marker request is lost
bug: txn.marker_retry_rejected
cluster:
  nodes: 1
  set: {transaction.state.log.num.partitions: 1, transaction.abort.timed.out.transaction.cleanup.interval.ms: 500}
workload: {producers: 0, linger_ms: 0, request_timeout_ms: 1000, topics: [{name: t, partitions: 1, replication: 1}]}
script:
  - txn: {client: a, id: pay, version: 2, send: {t/0: 1}}
  - drop: {api: WriteTxnMarkers, reply: true}
  - txn: {client: a, end: commit}
  - run: 11s  # it is asked for again after ten seconds
