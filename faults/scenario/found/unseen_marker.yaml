# A start asked whether the clean-shutdown marker was there. The lookup failed, which looked like no: so the marker
# stayed, and the start after a crash believed it, and took damage for sound. Now files are read, and only the error that
# says so means that one is missing; any other ends the start.
name: found.unseen_marker
title: the lookup of the clean-shutdown marker fails, and the marker survives the start
cluster:
  nodes: 3
  # No checkpoint is written meanwhile, so that a start after a crash has to verify all of the log.
  set: {log.segment.bytes: 2000, log.flush.offset.checkpoint.interval.ms: 3600000, replica.lag.time.max.ms: 30000}
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - clients: off  # the log is empty at the clean stop
  - let: {x: "replicas(t/0)[1]"}  # next in line
  - {expect: "leader(t/0) == replicas(t/0)[0]", say: the preferred replica leads}
  - stop: x
  - {wait: down(x), within: 20s, say: it shuts down cleanly}
  - {expect: "end(leader(t/0), t/0) == 0", say: nothing is written yet}
  - disk: {node: x, fault: eio, op: exists, path: .kafka_cleanshutdown, count: 100}
  - start: x
  - {wait: whole(), within: 20s, say: it is back}
  - disk_heal: x
  - clients: on
  - {wait: "end(x, t/0) > 40", within: 10s, say: it has several segments}
  - kill: x
  - disk: {node: x, fault: flip, path: t-0/00000000000000000000.log, at: value}
  - start: x
  - {wait: whole(), within: 30s, say: it is back after the crash}
  - make_leader: {node: x, partition: t/0}
  - run: 500ms
