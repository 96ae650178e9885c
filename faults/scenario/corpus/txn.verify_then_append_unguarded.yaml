# C3 (KAFKA-14884): the leader of a partition asks whether a record belongs to the producer's open transaction. It does, but
# the answer takes long: the producer gives the record up, aborts, and the marker is written before the answer is there.
name: txn.verify_then_append_unguarded
title: a transaction is aborted while a leader waits for its verification
bug: txn.verify_then_append_unguarded
cluster:
  nodes: 2
  set: {transaction.state.log.num.partitions: 1, transaction.abort.timed.out.transaction.cleanup.interval.ms: 500}
workload: {producers: 0, linger_ms: 0, request_timeout_ms: 1000, delivery_timeout_ms: 1500, topics: [{name: t, partitions: 2, replication: 1}]}
script:
  - txn: {client: a, id: pay, version: 1, timeout: 5s}
  - let: {coordinator: leader(__transaction_state/0)}
  - {expect: leader(t/0) != coordinator, say: the partition is led elsewhere}
  - hold: {as: word, api: AddPartitionsToTxn, reply: true, from: coordinator, to: leader(t/0)}
  # Its producer gives up after two seconds, the leader a second after it has the record.
  - delay: {api: Produce, from: a, by: 1500ms}
  - {txn: {client: a, send: {t/0: 1}}, wait: false}
  - {wait: held(word) == 1, within: 3s, say: the response is in flight}
  - {wait: idle(a), say: the record is abandoned}
  - {expect: "held(word) == 1 and said(a) != 'ok'"}
  - txn: {client: a, end: abort}
  - release: word
  - run: 500ms
  - txn: {client: a, send: {t/1: 1}, end: commit}
  - run: 500ms
