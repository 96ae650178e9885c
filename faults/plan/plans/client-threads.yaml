name: client-threads
description: >-
  Stalls single threads of the Java client while it runs transactions, to find races inside the library. An anomaly that
  the library causes fails the trial.
guarantees: client
time: 60s
cluster: {durability: page-cache}
# The clients do not crash, pause or rebalance, so that they spend their time in the library. Like applications, they
# wait for some of their records, which lets the library's threads become idle in the middle of a transaction.
workload: {name: txn, client: java, crash_every_s: 0, slow_every_s: 0, back_after_s: 0, await_share: 0.4, poll_share: 0.2, subscribe_share: 0}
steps:
  - {id: stalls, when: 1s, do: thread.stall, on: clients, required: true}
