# B1, a variant (KAFKA-5494): several batches of a producer are appended, and none of the answers arrives. It sends all of
# them again, and each has to be known.
name: idem.window_1
title: the responses to several batches of one producer are lost
bug: idem.window_1
cluster: {nodes: 1}
# A value larger than a batch makes every batch hold one record.
workload: {rate: 20, producers: 1, value_size: 17000, linger_ms: 0, request_timeout_ms: 1000, topics: [{name: t, partitions: 1, replication: 1}]}
script:
  - run: 500ms
  - drop: {api: Produce, reply: true, to: clients, count: 4}
  - run: 4s
