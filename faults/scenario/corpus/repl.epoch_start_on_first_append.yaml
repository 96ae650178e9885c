# A4 (KAFKA-7415): the lead goes to and fro over an idle partition. A leader that noted its epoch only with its first
# record cannot say where its predecessor's ends; the predecessor cuts back to a high watermark that lags.
#
# The middle leader knows too low a high watermark because the third replica is silent, and keeps its place in the ISR
# because the preferred replica is elected over it.
name: repl.epoch_start_on_first_append
title: an idle leader is queried for the end of the previous epoch and then dies
bug: repl.epoch_start_on_first_append
cluster:
  nodes: 5
  set: {replica.lag.time.max.ms: 60000, replica.high.watermark.checkpoint.interval.ms: 3600000}
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 1s
  - let: {first: "replicas(t/0)[0]", second: "replicas(t/0)[1]", third: "replicas(t/0)[2]"}
  - {expect: leader(t/0) == first, say: the preferred replica leads}
  - clients: off
  - {wait: unacked() == 0, within: 10s, say: nothing is in flight}
  - run: 2s
  - {wait: "hw(second, t/0) == end(second, t/0)", say: the follower knows that all its records are committed}
  - send: {topic: t, count: 1, within: 5s}
  - expect: "hw(first, t/0) == end(first, t/0) and hw(second, t/0) < end(second, t/0)"
    say: the follower has not learned that the acknowledged record is committed
  - let: {acked_end: "end(first, t/0)"}
  - cut: {from: second, to: third, listener: replication}
  - cut: {from: first, to: third, listener: replication}
  - kill: first
  - {wait: "leads(second, t/0)", say: the second one leads}
  - start: first
  - {wait: "first in isr(t/0)", say: the first one has caught up}
  - cut: {from: second, to: first, listener: replication}
  - run: 50ms
  - send: {topic: t, count: 1, within: 20s, wait: false}
  - {wait: "end(second, t/0) > acked_end", within: 5s, say: the second one has appended a record}
  - cut: {from: clients, to: first}
  - elect: {partition: t/0}
  - {wait: "leads(first, t/0) and follows(second, t/0) == first", within: 5s, say: the first one leads again}
  - heal: {from: second, to: first, listener: replication}
  - {wait: "end(second, t/0) <= acked_end", within: 20s, every: step, say: the second one has truncated its log}
  - kill: first
  - {wait: "leads(second, t/0)", say: the second one leads again}
  - run: 1s
  - heal_all: true
  - clients: on
  - start: first
  - run: 2s
