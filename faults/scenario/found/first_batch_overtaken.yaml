# The first batches of an idempotent producer were on their way together, and the first was lost. The leader knew
# nothing of the producer and took whatever sequence came first: the second batch stood before the first, which could
# then only be refused or stand behind it (KAFKA-14359). Now a producer without state begins at 0 wherever the log is
# whole, so that nothing can have been forgotten.
name: found.first_batch_overtaken
title: a new producer's first batch is lost, and later ones arrive
cluster:
  nodes: 3
  set: {replica.lag.time.max.ms: 30000}
# A value larger than a batch makes every batch hold one record.
workload: {rate: 20, value_size: 17000, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 500ms
  - clients: off
  - {wait: unacked() == 0, within: 5s, say: nothing is in flight}
  - drop: {api: Produce, from: clients, to: leader(t/0)}
  - send: {topic: t, partition: 0, count: 4, wait: false}
  - run: 50ms  # longer than it takes when nothing is lost
  - {expect: unacked() > 0, say: the first batch is lost}
  - {wait: unacked() == 0, within: 10s, say: all records are resent}
  - clients: on
  - run: 500ms
