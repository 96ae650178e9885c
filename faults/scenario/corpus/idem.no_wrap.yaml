# B6 (KAFKA-7692, KAFKA-5283): a batch begins below the last sequence number and ends behind 0. Its answer is lost, so it is sent
# again. A log takes a producer's first sequence as it comes when the producer's id is older than the log.
name: idem.no_wrap
title: the response to a batch whose sequence numbers wrap around is lost
bug: idem.no_wrap
cluster: {nodes: 1}
workload:
  producers: 0
  linger_ms: 0
  request_timeout_ms: 500
  first_sequence: 2147483645
  topics: [{name: t, partitions: 1, replication: 1}, {name: u, partitions: 1, replication: 1}]
script:
  - {send: {topic: u, count: 1}}  # the broker has ids to give out from now on
  - delete: {topic: t}
  - create: {topic: t, partitions: 1, replication: 1}
  - {wait: "leader(t/0) == n1 and end(n1, t/0) == 0", say: the topic is recreated}
  - drop: {api: Produce, reply: true}
  - {send: {topic: t, count: 6}}
