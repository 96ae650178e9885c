name: client-threads
description: >-
  Stalls single threads of the Java client while it runs transactions, to find races inside the library. An anomaly that
  the library causes fails the trial.
guarantees: client
time: 30s
min_faults: 2
# The clients neither crash nor pause, so that they spend their time in the library.
workload: {name: txn, client: java, crash_every_s: 0, slow_every_s: 0}
random:
  start: 1s
  every: 1s
  hold: 5s
  overlap: 1
  choose:
    - {do: thread.stall, on: clients}
