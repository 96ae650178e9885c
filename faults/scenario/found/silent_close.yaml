# An orderly stop sweeps old snapshots and syncs the directory once more. When that failed, the stop was not counted as
# clean, but the log did not know that it had failed: it said nothing of it, and would have taken more records. Now it
# ends with the first error, and says so with its path.
name: found.silent_close
title: the last sync of a controlled shutdown fails
cluster:
  nodes: 3
  set: {replica.lag.time.max.ms: 30000}
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 500ms
  - clients: off
  - {wait: unacked() == 0, within: 5s, say: nothing is in flight}
  - run: 300ms
  - let: {x: "followers(t/0)[0]"}
  - disk: {node: x, fault: eio, op: sync_directory, path: t-0, skip: 1}  # the flush before it syncs the directory, too
  - stop: x
  - {wait: down(x), within: 20s, say: it stops}
  - {expect: "count(log.failed, n=x) == 1", say: the log reports its failure}
  - start: x
  - {wait: whole(), within: 30s, say: it is back}
  - clients: on
  - run: 500ms
