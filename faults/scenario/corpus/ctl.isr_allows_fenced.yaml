# F11 (KAFKA-13916, KIP-841): a replica that fetches well has lost the controller, and is fenced while its leader asks
# for its admission to the ISR.
name: ctl.isr_allows_fenced
title: a joining replica is fenced while its ISR proposal is in flight, but keeps replicating
bug: ctl.isr_allows_fenced
cluster:
  nodes: 5
  set: {replica.lag.time.max.ms: 30000}
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 2s
  - let: {old: leader(t/0), joiner: "followers(t/0)[0]"}
  - kill: joiner
  - {wait: "not joiner in isr(t/0)", say: the dead follower leaves the ISR}
  # A leader on the controller's node sends no message that could get lost.
  - if: controller() == old
    then:
      - isolate: {node: old, listener: control}
      - {wait: "controller() != old and controller() != 0", every: step, say: another controller is elected}
      - rejoin: {node: old, listener: control}
  - run: 1s
  - {expect: leader(t/0) == old, say: the leader stayed}
  - drop: {api: alter_partition, from: old}
  - start: joiner
  - {wait: "joiner in maximal_isr(old, t/0)", within: 20s, every: step, say: the replica is proposed for the ISR}
  - isolate: {node: joiner, listener: control}
  - {wait: fenced(joiner), within: 10s, say: it is fenced}
  - run: 6s  # the leader has given up waiting for an answer and has asked again
  - heal_all: true
  - run: 2s
