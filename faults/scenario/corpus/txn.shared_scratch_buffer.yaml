# C19 (KAFKA-15653): records of two transactions arrive side by side, and each batch waits until the coordinator has written down that
# its partition takes part.
name: txn.shared_scratch_buffer
title: two transactions begin concurrently with a slow coordinator
bug: txn.shared_scratch_buffer
cluster: {nodes: 1, set: {transaction.state.log.num.partitions: 1}}
workload: {producers: 0, linger_ms: 0, request_timeout_ms: 2000, topics: [{name: t, partitions: 2, replication: 1}]}
script:
  - txn: {client: a, id: pay, version: 2}
  - txn: {client: b, id: bill, version: 2}
  - disk: {node: n1, fault: slow, op: sync, path: __transaction_state, by: 200ms}
  - {txn: {client: a, send: {t/0: 1}, end: commit}, wait: false}
  - txn: {client: b, send: {t/1: 1}, end: commit}
  - {wait: idle(a)}
