# B4 (KAFKA-14034): a leader writes what a producer sends, and its answers are lost until the first record is given up. That leaves a
# gap in the sequences, so the producer takes a new epoch. What else is under way may be in the log, and must not be sent under it.
name: cli.resend_in_doubt
title: the leader's responses are lost until a producer abandons its oldest batch
bug: cli.resend_in_doubt
cluster: {nodes: 3}
workload:
  rate: 2  # what is under way was not sent all at once, and is not given up all at once
  producers: 1
  linger_ms: 0
  request_timeout_ms: 500
  delivery_timeout_ms: 3000
  topics: [{name: t, partitions: 1, replication: 3}]
script:
  - run: 1s
  - let: {first: leader(t/0)}
  - cut: {from: first, to: clients, listener: client, one_way: true}
  - run: 3300ms
  - reset: {from: first, to: clients, listener: client}
  - heal_all: true
  - run: 3s
