# E1 (KAFKA-3968): a log rolls, the new segment is synced and its records are acknowledged. Then the power fails
# everywhere at once, and what nobody synced is the directory that names the segment.
name: disk.no_dir_fsync
title: the entire cluster loses power after its logs have rolled
bug: disk.no_dir_fsync
cluster:
  nodes: 3
  set: {log.segment.bytes: 2000, replica.lag.time.max.ms: 30000}
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  # What a power cut leaves of an unsynced directory is drawn: several cuts, so that it has gone on every replica.
  - repeat:
      times: 4
      do:
        - run: 1500ms
        - power_cut: nodes()
        - run: 300ms
        - start: nodes()
        - {wait: whole(), within: 30s, say: the cluster is healthy again}
  - run: 1s
