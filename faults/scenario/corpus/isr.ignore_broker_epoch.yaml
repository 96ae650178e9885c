# A14 (KIP-903, KAFKA-14139): a replica has caught up and its leader proposes it for the ISR; that proposal does not
# arrive. The replica dies and comes back with a new disk. It registers again, and then the leader repeats its proposal,
# which speaks of the incarnation that had everything.
name: isr.ignore_broker_epoch
title: a joining replica loses its disk, and its ISR proposal arrives after it has registered again
bug: isr.ignore_broker_epoch
cluster:
  nodes: 5
  set: {replica.lag.time.max.ms: 30000}
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 2s
  - let: {joiner: "replicas(t/0)[0]"}
  - kill: joiner
  - {wait: "leader(t/0) != joiner and leader(t/0) != 0", say: another leader is elected}
  - let: {old: leader(t/0)}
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
  - run: 1s
  - isolate: {node: joiner, listener: replication}  # it shall not fetch what it lost
  - kill: joiner
  - disk: {node: joiner, fault: wipe}
  - start: joiner
  - {wait: serving(joiner), within: 10s, say: it has registered again}
  - run: 6s  # the leader has given up waiting for an answer and has asked again
  - if: "joiner in isr(t/0)"
    then:
      - elect: {partition: t/0}
      - {wait: "leads(joiner, t/0)", say: the preferred replica leads}
  - heal_all: true
  - run: 2s
