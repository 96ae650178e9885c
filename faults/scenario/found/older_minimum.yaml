# min.insync.replicas was raised, and the leader had not heard of it when the controller let its ISR shrink to itself
# alone: for the controller nothing could be committed in that state, so whoever had left stayed eligible (KIP-966); for
# the leader one replica was enough, and it acknowledged. When it died, a replica without those records led. Now the
# committed ISR comes with the minimum that it was decided by, and older news of the minimum do not count.
name: found.older_minimum
title: a leader that has not learned of a higher minimum ISR shrinks its ISR, continues alone, and dies
cluster:
  nodes: 5
  set: {min.insync.replicas: 1, replica.lag.time.max.ms: 1500}
workload: {rate: 50, linger_ms: 0, delivery_timeout_ms: 3000, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 500ms
  # A leader on the controller's node hears everything.
  - if: controller() == leader(t/0)
    then:
      - let: {was: controller()}
      - isolate: {node: was, listener: control}
      - {wait: "controller() != was and controller() != 0", every: step, say: another controller is elected}
      - rejoin: {node: was, listener: control}
      - run: 500ms
  - let: {old: leader(t/0), others: followers(t/0)}
  - {expect: controller() != old, say: the leader is not the controller}
  - hold: {as: wish, api: alter_partition, from: old}
  - cut: {from: old, to: others, listener: replication}
  - {wait: held(wish) > 0, within: 5s, every: step, say: the leader proposes an ISR of only itself}
  - drop: {api: raft_append, to: old, count: 100000}
  - alter: {topic: t, set: {min.insync.replicas: 2}}
  - release: wish
  - {wait: "isr(t/0) == {old}", within: 1s, every: step, say: the controller has accepted the ISR change}
  - {expect: "elr(t/0) != {}", say: a follower stays eligible}
  - {wait: "maximal_isr(old, t/0) == {old}", within: 1s, say: the leader has learned its ISR}
  - run: 200ms
  - kill: old
  - {wait: "leader(t/0) in others", within: 10s, say: an eligible replica leads}
  - heal_all: true
  - run: 500ms
  - start: old
  - {wait: whole(), within: 30s, say: the cluster is healthy}
