# A sync failed, and the broker ended itself, as it should. The cache still showed the bytes, so the next incarnation
# read them, synced once more, which now succeeded, and counted them as flushed; the disk had never taken them. Now
# recovery writes again what it accepts above the recovery point, so that the next sync has something to store.
name: found.failed_sync_believed
title: a follower's sync fails, it restarts with the same page cache, and then it loses power
cluster:
  nodes: 3
  set: {replica.lag.time.max.ms: 30000}
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 500ms
  - let: {x: "followers(t/0)[0]"}
  - disk: {node: x, fault: eio, op: sync, path: t-0/00000000000000000000.log}
  - {wait: down(x), within: 5s, say: a sync fails and the broker exits}
  - let: {had: count(log.recovered)}
  - start: x
  - {wait: count(log.recovered) > had, within: 10s, every: step, say: it has recovered its log}
  - power_cut: x
  - start: x
  - {wait: whole(), within: 30s, say: the follower is back}
