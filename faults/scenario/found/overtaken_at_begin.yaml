# A transaction began with several batches on their way to one partition. The leader asks the coordinator about each that
# comes before the transaction is open there, and went on with them in the order of the answers: one that overtook another was
# refused as out of order. Its producer had to abort, and the next transaction began in the same way, for ever. Now the
# requests of a producer wait for one another.
name: found.overtaken_at_begin
title: a transaction begins with many concurrent batches and a slow link to its coordinator
cluster:
  nodes: 2
  set: {transaction.state.log.num.partitions: 1}
  network: {latency: [5ms, 7ms]}
# A value larger than a batch makes every batch hold one record.
workload: {producers: 0, value_size: 17000, linger_ms: 0, topics: [{name: t, partitions: 2, replication: 1}]}
script:
  - txn: {client: a, id: pay, version: 1, timeout: 30s}
  - {expect: "leader(t/0) != leader(__transaction_state/0) or leader(t/1) != leader(__transaction_state/0)", say: a partition is led elsewhere}
  - repeat:
      times: 5
      do:
        - txn: {client: a, send: {t/0: 9, t/1: 9}, end: commit}
        - {expect: said(a) == 'committed'}
