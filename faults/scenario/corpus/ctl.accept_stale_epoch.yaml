# F12 (KAFKA-6082, KIP-570): a leader asks for a smaller ISR and loses everybody. Another one is elected and goes on;
# then the old proposal arrives.
name: ctl.accept_stale_epoch
title: a deposed leader's ISR proposal arrives after the election of its successor
bug: ctl.accept_stale_epoch
cluster:
  nodes: 5
  set: {replica.lag.time.max.ms: 2000}
workload: {rate: 50, linger_ms: 0, request_timeout_ms: 1000, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 2s
  - let: {old: leader(t/0), next: "replicas(t/0)[1]", other: "replicas(t/0)[2]"}
  - {expect: "old == replicas(t/0)[0]", say: the preferred replica leads}
  # A leader on the controller's node sends no message that could be held.
  - if: controller() == old
    then:
      - isolate: {node: old, listener: control}
      - {wait: "controller() != old and controller() != 0", every: step, say: another controller is elected}
      - rejoin: {node: old, listener: control}
  - run: 1s
  - {expect: leader(t/0) == old, say: the leader stayed}
  - let: {judge: controller()}
  - hold: {as: late, api: alter_partition, from: old, to: judge, count: 100}
  - cut: {from: old, to: other, listener: replication}
  - {wait: held(late) > 0, within: 10s, say: the leader proposes to remove a follower from the ISR}
  - cut: {from: old, to: next, listener: replication}
  - cut: {from: old, to: clients}
  - cut: {from: old, to: "nodes() - {old}", listener: control, one_way: true}
  - {wait: leader(t/0) == next, within: 10s, say: its successor leads}
  - let: {then: "hw(next, t/0)"}
  - {wait: "hw(next, t/0) > then + 20", within: 20s, say: the new leader commits records}
  - {expect: "controller() == judge", say: the controller is unchanged}
  - release: late
  - heal: {from: old, to: "nodes() - {old}", listener: control, one_way: true}
  - run: 2s
  - heal_all: true
  - run: 2s
