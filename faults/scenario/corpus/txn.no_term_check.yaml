# C15 (Redpanda f2eb9149a5): a coordinator is deposed for a while and leads again. Meanwhile the transaction that it knew has ended, and
# the producer's next one has begun elsewhere.
name: txn.no_term_check
title: a coordinator is re-elected during a transaction that another coordinator began
bug: txn.no_term_check
cluster:
  nodes: 3
  set: {transaction.state.log.num.partitions: 1, transaction.abort.timed.out.transaction.cleanup.interval.ms: 500}
workload: {producers: 0, linger_ms: 0, request_timeout_ms: 1000, topics: [{name: t, partitions: 2, replication: 3}]}
script:
  - txn: {client: a, id: pay, version: 1, timeout: 30s, send: {t/0: 1}}
  - let: {first: leader(__transaction_state/0)}
  - isolate: {node: first, listener: control}
  - {wait: "not leader(__transaction_state/0) in {0, first}", say: another coordinator takes over}
  - rejoin: {node: first, listener: control}
  - {wait: whole(), within: 30s}
  - txn: {client: a, end: commit}
  - txn: {client: a, send: {t/1: 1}}
  - {expect: said(a) == 'ok'}
  - elect: {partition: __transaction_state/0}
  - {wait: leader(__transaction_state/0) == first, say: the first one coordinates again}
  - run: 500ms
  - txn: {client: a, send: {t/0: 1}, end: commit}
