# E5 (KAFKA-9892): batches are appended, their replies are lost, their segments are rolled and flushed. The power fails
# everywhere; the snapshot of the producers was not synced, and the clients send the batches again.
name: disk.producer_snapshot_unsynced
title: the entire cluster loses power before stored records are acknowledged, and clients retry them
bug: disk.producer_snapshot_unsynced
cluster:
  nodes: 3
  set: {log.segment.bytes: 1024, replica.lag.time.max.ms: 30000}  # every batch gets a segment
workload: {rate: 40, linger_ms: 0, producers: 6, value_size: 700, request_timeout_ms: 1000, delivery_timeout_ms: 60000, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 1s
  # What a power cut leaves of an unsynced file is drawn: several cuts.
  - repeat:
      times: 8
      do:
        - cut: {from: leader(t/0), to: clients, listener: client, one_way: true}
        - run: 500ms
        - power_cut: nodes()
        - heal_all: true
        - run: 300ms
        - start: nodes()
        - {wait: whole(), within: 30s, say: the cluster is healthy again}
        - run: 1s
