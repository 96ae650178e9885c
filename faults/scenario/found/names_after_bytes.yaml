# A flush synced the bytes of new segments, wrote snapshots and checkpoints, and synced the names of all of it last. A
# machine that lost power in between had stored records, and no name to find them by. Now names of new segments are
# synced before their bytes: what is safe can be found.
name: found.names_after_bytes
title: a follower loses power during a flush, after the data of a new segment was synced
cluster:
  nodes: 3
  set: {log.segment.bytes: 1024, replica.lag.time.max.ms: 30000}  # every batch gets a segment, every segment a snapshot
workload: {rate: 50, linger_ms: 0, value_size: 700, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 500ms
  - let: {x: "followers(t/0)[0]"}
  # What a power cut leaves of an unsynced directory is drawn: several times, so that it was the old one.
  - repeat:
      times: 6
      do:
        - {crash: x, kind: power, path: .snapshot}
        - {wait: down(x), within: 5s, say: power fails while a snapshot is written}
        - start: x
        - {wait: whole(), within: 30s, say: the follower is back}
