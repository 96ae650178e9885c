# E2 (KAFKA-10471): a broker was stopped in order and starts again; its clean-shutdown marker is to be gone before
# anything is loaded. The power fails, the last batch is torn inside (here: a bit of it flips), and a marker that came
# back says that there is nothing to recover.
name: disk.keep_clean_marker
title: a broker restarts cleanly and then loses power with a torn last batch
bug: disk.keep_clean_marker
cluster:
  nodes: 3
  # The page cache acknowledges, so the tail is unsynced. No checkpoint is written that would sync the log directory.
  set: {log.flush.interval.messages: 9223372036854775807, min.insync.replicas: 1, log.segment.bytes: 1000000, log.flush.offset.checkpoint.interval.ms: 3600000, replica.high.watermark.checkpoint.interval.ms: 3600000}
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 1}]}
script:
  - run: 1s
  - let: {victim: leader(t/0)}
  # Whether an unsynced name is back after a power cut is drawn: several times, so that it was.
  - repeat:
      times: 16
      do:
        - stop: victim
        - {wait: down(victim), within: 20s, say: it shuts down cleanly}
        - start: victim
        - {wait: "leads(victim, t/0)", within: 20s, say: it leads again}
        - run: 1s
        - power_cut: victim
        - disk: {node: victim, fault: flip, path: t-0/00000000000000000000.log, offset: -8}
        - start: victim
        - {wait: "leads(victim, t/0)", within: 20s, say: it leads after the power loss}
        - run: 1s
