# A7 (KAFKA-9338): a replica loses the controller while its fetch session with the leader lives on. The leader loses and
# regains the lead; inside the old session nobody asks which epoch the replica is in.
#
# A value larger than a batch makes every batch hold one record, so that the stale tail ends where a batch begins; a
# short delivery timeout keeps the producers from writing the same values there again.
name: repl.session_skips_epoch_check
title: a replica isolated from the controller continues its fetch session into a later leader epoch
bug: repl.session_skips_epoch_check
cluster:
  nodes: 5
  set: {replica.lag.time.max.ms: 30000}
workload:
  rate: 30
  value_size: 17000
  linger_ms: 0
  idempotence: false
  max_in_flight: 100
  delivery_timeout_ms: 1000
  topics: [{name: t, partitions: 1, replication: 3}]
script:
  - run: 2s
  - let: {first: leader(t/0), zombie: "replicas(t/0)[1]", other: "replicas(t/0)[2]"}  # the zombie is next in line
  - {expect: "first == replicas(t/0)[0]", say: the preferred replica leads}
  - cut: {from: first, to: other, listener: replication}
  - isolate: {node: zombie, listener: control}
  - {wait: "not zombie in isr(t/0)", within: 10s, say: the silent replica leaves the ISR}
  - isolate: {node: first, listener: control}
  - {wait: leader(t/0) == other, within: 10s, say: the other one leads}
  - rejoin: {node: first, listener: control}
  - heal: {from: first, to: other, listener: replication}
  - {wait: "isr(t/0) == {first, other}", say: the first leader follows and rejoins}
  - wait: "flushed(first, t/0) > end(zombie, t/0) + 10 and flushed(first, t/0) >= end(other, t/0)"
    say: the new epoch is longer than the stale tail
  - kill: other
  - {wait: leader(t/0) == first, say: the first leads again}
  - start: other
  - run: 2s
  - rejoin: {node: zombie, listener: control}
  - {wait: whole(), within: 30s, say: the cluster is healthy}
  - make_leader: {node: zombie, partition: t/0}
  - run: 1s
