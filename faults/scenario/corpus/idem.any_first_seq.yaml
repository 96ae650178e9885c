# B9 (KAFKA-14359): the first batches of a new producer are on their way together, and the first is lost.
name: idem.any_first_seq
title: a new producer's first batch is lost, and later ones arrive
bug: idem.any_first_seq
cluster: {nodes: 1}
workload: {producers: 0, value_size: 17000, linger_ms: 0, request_timeout_ms: 1000, topics: [{name: t, partitions: 1, replication: 1}]}
script:
  # A value larger than a batch makes every batch hold one record.
  - drop: {api: Produce, from: clients}
  - send: {topic: t, partition: 0, count: 4}
