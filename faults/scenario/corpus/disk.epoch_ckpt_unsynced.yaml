# E4a (KAFKA-15046, KAFKA-16541): the leader-epoch checkpoint is torn by a power cut. Its broker no longer knows where
# the first epoch ended; a replica with uncommitted records of that epoch asks it, and keeps them.
name: disk.epoch_ckpt_unsynced
title: a leader with a torn epoch checkpoint reports no divergence to a diverging replica
bug: disk.epoch_ckpt_unsynced
cluster:
  nodes: 3
  # Small segments, often checkpointed: most of them lie below the recovery point, and recovery reads them no more.
  set: {log.segment.bytes: 1500, log.flush.offset.checkpoint.interval.ms: 300, replica.lag.time.max.ms: 30000, ordeal.broker.suspicion.timeout.ms: 0}
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 2s
  - let: {old: leader(t/0), next: "followers(t/0)[0]", other: "followers(t/0)[1]"}
  # The first leader, cut off, writes what nobody copies.
  - isolate: {node: old}
  - {wait: "end(old, t/0) > hw(old, t/0) + 4", say: it continues to write}
  - {wait: "leader(t/0) != old and leader(t/0) != 0", within: 20s, say: another replica leads}
  - kill: old
  - heal_all: true
  - run: 4s
  # What a power cut leaves of an unsynced file is drawn: several cuts.
  - repeat:
      times: 5
      do:
        - power_cut: "{next, other}"
        - run: 300ms
        - start: "{next, other}"
        - {wait: "serving(next) and serving(other) and leader(t/0) != 0", within: 30s, say: both are back}
        - run: 1s
  - start: old
  - {wait: whole(), within: 30s, say: the cluster is healthy}
  - make_leader: {node: old, partition: t/0}
  - run: 1s
