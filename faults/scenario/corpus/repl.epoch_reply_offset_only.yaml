# A3 (KAFKA-6361, KIP-279): two fast moves of the lead. The first leader never sees the second one's epoch, and its
# answer about it, "the next epoch starts there", says nothing about what lies before.
#
# Two replicas, both of which must be in sync: whoever is alone commits nothing, but acks=1 lets it write, and the other
# one stays electable. A value larger than a batch makes every batch hold one record.
name: repl.epoch_reply_offset_only
title: a former leader is re-elected before it has followed its successor, and is queried for that epoch's end
bug: repl.epoch_reply_offset_only
cluster:
  nodes: 5
  set: {replica.lag.time.max.ms: 30000, min.insync.replicas: 2}
workload:
  rate: 30
  value_size: 17000
  linger_ms: 0
  acks: 1
  idempotence: false
  topics: [{name: t, partitions: 1, replication: 2}]
script:
  - run: 2s
  - let: {a: leader(t/0), b: "followers(t/0)[0]"}
  - cut: {from: a, to: b, listener: replication}
  - {wait: "end(a, t/0) > end(b, t/0) + 5", within: 5s, say: the first leader has a tail}
  - clients: off
  - let: {end_a: "end(a, t/0)"}
  - pause: a  # after a restart, it would transfer leadership to the newer log
  - {wait: "leads(b, t/0)", say: the second one leads}
  - send: {topic: t, count: 30, acks: "1", within: 5s}
  - {expect: "end(b, t/0) > end_a", say: it has written past the end of the first}
  - kill: b
  - resume: a
  - {wait: "leads(a, t/0)", say: the first one leads again}
  - heal_all: true
  - start: b
  - clients: on
  - {wait: whole(), within: 30s, say: the second one follows}
  - run: 2s
  - make_leader: {node: b, partition: t/0}
  - run: 1s
