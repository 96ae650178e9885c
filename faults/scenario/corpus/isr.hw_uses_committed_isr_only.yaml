# A13 (KIP-497, KAFKA-12686): the controller takes a replica into the ISR, the leader does not hear of it. Until it does
# it must wait for that replica too. It dies, the only member that had everything dies with it, and the newcomer leads.
name: isr.hw_uses_committed_isr_only
title: the response to an ISR proposal is delayed, the leader dies, and the new member becomes leader
bug: isr.hw_uses_committed_isr_only
cluster:
  nodes: 7
  set: {replica.lag.time.max.ms: 2000}
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 1s
  - repeat:
      times: 6
      do:
        - if: "controller() in replicas(t/0)"
          then:
            - let: {deposed: controller()}
            - kill: deposed
            - {wait: "controller() != 0 and controller() != deposed", say: another controller is elected}
            - start: deposed
            - {wait: whole(), within: 30s, say: the cluster is healthy}
  - {expect: "not controller() in replicas(t/0)", say: the controller is a node without a replica}
  - let: {old: leader(t/0), second: "followers(t/0)[0]", joiner: "followers(t/0)[1]"}
  - cut: {from: joiner, to: "{old, second}", listener: replication}
  - {wait: "not joiner in isr(t/0)", within: 10s, say: the isolated replica leaves the ISR}
  - run: 300ms
  - hold: {as: late, api: alter_partition, reply: true, to: old, count: 1}
  - drop: {api: raft_append, to: old, count: 100000}
  - heal: {from: joiner, to: old, listener: replication}
  - {wait: "joiner in maximal_isr(old, t/0)", within: 10s, every: step, say: the replica is proposed for the ISR}
  - cut: {from: joiner, to: old, listener: replication}
  - {wait: "joiner in isr(t/0)", within: 5s, say: the controller has admitted it to the ISR}
  - {wait: held(late) == 1, within: 1s, say: the response is delayed}
  - run: 300ms
  - kill: "{old, second}"
  - {wait: "leads(joiner, t/0)", say: the newcomer leads}
  - run: 1s
  - heal_all: true
  - start: "{old, second}"
  - run: 2s
