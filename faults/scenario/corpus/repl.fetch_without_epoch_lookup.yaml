# A2 (KIP-101 scenario 2, KAFKA-3919): all replicas lose power, the leader last. It loses what it had not synced yet, is
# back first, and writes other records at those offsets. The others come back with the old ones: their end looks like a
# place to go on from.
#
# A value larger than a batch makes every batch hold one record, so that the stale tail ends where a batch begins. The
# producers give up on that tail, so that its values are not written again.
name: repl.fetch_without_epoch_lookup
title: all replicas lose power, and the one that lost records returns first and becomes leader
bug: repl.fetch_without_epoch_lookup
cluster:
  nodes: 5
  set: {replica.lag.time.max.ms: 30000, min.insync.replicas: 1}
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
  - let: {first: leader(t/0), others: followers(t/0)}
  - disk: {node: first, fault: stall, op: sync, path: t-0}
  - wait: "all(x in others: flushed(x, t/0) > flushed(first, t/0) + 3)"
    within: 5s
    say: the followers have synced what the leader has not
  - power_cut: others
  - {wait: "isr(t/0) == {first}", within: 20s, say: the leader is alone}
  - let: {tail: "end(first, t/0)"}
  - power_cut: first
  - run: 1s  # the producers give up
  - disk_heal: first
  - start: first
  - {wait: "leads(first, t/0)", within: 30s, say: the first one leads again}
  - {wait: "hw(first, t/0) > tail + 10", within: 20s, say: it has written past the tail}
  - start: others
  - {wait: whole(), within: 30s, say: the cluster is healthy}
  - run: 500ms
  - make_leader: {node: "replicas(t/0)[1]", partition: t/0}
  - run: 1s
