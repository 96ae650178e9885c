# E11 (KAFKA-4384, KAFKA-14104): a bit of a stored value rots while its broker is down. The broker recovers its log,
# rejoins, and comes to lead.
name: disk.skip_crc
title: a stored bit flips while its broker is down, and that broker later becomes leader
bug: disk.skip_crc
cluster:
  nodes: 3
  set: {replica.lag.time.max.ms: 30000}
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 3s
  - let: {victim: "replicas(t/0)[1]"}  # next in line
  - {expect: "leader(t/0) == replicas(t/0)[0]", say: the preferred replica leads}
  - kill: victim
  - run: 500ms
  - disk: {node: victim, fault: flip, path: t-0/00000000000000000000.log, at: value}
  - start: victim
  - {wait: whole(), within: 30s, say: the corrupt replica rejoins}
  - make_leader: {node: victim, partition: t/0}
  - run: 1s
