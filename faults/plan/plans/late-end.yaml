name: late-end
description: >-
  Delays EndTxn requests until their clients have timed out, retried and begun the next transaction. With transaction
  version 1 a delayed request can end that next transaction (KAFKA-17754); with version 2 it carries a stale producer
  epoch.
min_faults: 1
# Clients pause in the middle of transactions, so that one is open when the delayed request arrives. No client crashes,
# so nothing else ends that transaction.
workload: {name: txn, length_max: 30, poll_wait_ms: 50, rate: 60, crash_every_s: 0, slow_every_s: 2, slow_s: 2}
steps:
  - {id: late, when: 3s, do: net.message, on: {from: clients, to: all}, params: {api: EndTxn, action: delay, by: 7s, count: 4}, hold: 8s, required: true}
