# B8 (KAFKA-7190): all records of a producer expire. It sends on, and its next batch is lost on the way: those behind it must
# wait for it, which a log that forgot the producer does not know.
name: idem.evict_state_with_log_start
title: all records of a producer expire, and then one of its batches is lost
bug: idem.evict_state_with_log_start
cluster:
  nodes: 1
  set: {log.retention.check.interval.ms: 100}
# A value larger than a batch makes every batch hold one record.
workload: {rate: 20, producers: 1, value_size: 17000, linger_ms: 0, request_timeout_ms: 500, topics: [{name: t, partitions: 1, replication: 1}]}
script:
  - run: 500ms
  - clients: off
  - {wait: unacked() == 0, within: 5s, say: nothing is in flight}
  - alter: {topic: t, set: {retention.ms: 1}}
  - {wait: "log_start(n1, t/0) == end(n1, t/0)", within: 2s, say: everything is deleted}
  - alter: {topic: t, set: {retention.ms: -1}}
  - drop: {api: Produce, from: clients}
  - clients: on
  - run: 3s
