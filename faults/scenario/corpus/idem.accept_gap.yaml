# B5 (KAFKA-8483): several batches of a producer are on their way together, and one in the middle is lost.
name: idem.accept_gap
title: a producer's second batch is lost, and later ones arrive
bug: idem.accept_gap
cluster: {nodes: 1}
workload: {producers: 0, value_size: 17000, linger_ms: 0, request_timeout_ms: 1000, topics: [{name: t, partitions: 1, replication: 1}]}
script:
  # A value larger than a batch makes every batch hold one record.
  - drop: {api: Produce, from: clients, skip: 1}
  - send: {topic: t, partition: 0, count: 4}
