# KAFKA-6361, KIP-279. A leader that does not know the follower's last epoch returns the start of the next one, so the
# follower keeps divergent records.
name: kafka.fast_leader_failover
title: a former leader is elected again before it has followed its successor
cluster:
  nodes: 2
  set:
    zookeeper.session.timeout.ms: 3000
    leader.imbalance.check.interval.seconds: 12  # only a preferred election leaves the old leader in the ISR
    replica.lag.time.max.ms: 60000
    min.insync.replicas: 1
workload: {rate: 20, acks: 1, idempotence: false, topics: [{name: t, partitions: 1, replication: 2}]}
script:
  - clients: off
  - let: {preferred: "replicas(t/0)[0]", other: "replicas(t/0)[1]"}
  - send: {topic: t, count: 3, acks: "1"}
  - cut: {from: preferred, to: zookeeper}
  - {wait: "leads(other, t/0)", message: the other replica leads}
  - heal: {from: preferred, to: zookeeper}
  - {wait: "preferred in isr(t/0)", message: the preferred replica is in sync again}
  - hold: {as: tail, api: Fetch, reply: true, from: other, to: preferred, count: 1000}
  - hold: {as: lookup, api: OffsetForLeaderEpoch, from: other, to: preferred, count: 1000}
  - repeat: {times: 6, do: [{send: {topic: t, acks: "1"}}]}
  - {expect: "leader(t/0) == other", message: the other replica still leads}
  - {wait: "leader(t/0) == preferred and held(lookup) > 0", message: the preferred replica leads before the other has truncated}
  - repeat: {times: 3, do: [{send: {topic: t, acks: "1"}}]}
  - {wait: "end(other, t/0) > end(preferred, t/0) and end(preferred, t/0) > hw(preferred, t/0)", within: 1s, message: the logs have diverged}
  - kill: preferred
  - {wait: "leads(other, t/0)", message: the other replica leads again}
  - release: tail
  - release: lookup
  - send: {topic: t, count: 2, acks: "1"}
  - run: 2s  # consumers read its records
  - start: preferred
  - {wait: "leads(preferred, t/0)", message: the preferred replica has rejoined and leads}
