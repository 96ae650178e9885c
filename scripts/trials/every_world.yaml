# Played in a simulated world, on our broker's processes and on Apache Kafka; each step is followed by what must come of it.
name: every-world
cluster:
  nodes: 3
  set: {replica.lag.time.max.ms: 2000, broker.session.timeout.ms: 3000, broker.heartbeat.interval.ms: 500, group.initial.rebalance.delay.ms: 0,
        offsets.topic.num.partitions: 1, transaction.state.log.num.partitions: 1}
workload: {topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - clients: off
  - expect: acked() == 0
  - clients: on
  - member: {client: m, group: g, topics: [t]}
  - wait: owns(m, t/0) and received(m) > 0
  - hold: {api: EndTxn, as: late}
  - {txn: {client: a, id: pay, send: {t/0: 2}, end: commit}, wait: false}
  - wait: held(late) == 1
  - expect: not idle(a)
  - release: late
  - wait: said(a) == 'committed'
  - member: {client: m, ask: true, end: leave}
  - create: {topic: u, partitions: 1, replication: 3}
  - wait: leader(u/0) != 0
  - alter: {topic: u, set: {retention.ms: 86400000}}
  - delete: {topic: u}
  - wait: leader(u/0) == 0
  - wait: whole()
  - let: {old: leader(t/0), slow: "followers(t/0)[0]", quick: "followers(t/0)[1]"}
  - isolate: {node: old, listener: replication}
  - heal: {from: old, to: quick, listener: replication}
  - wait: isr(t/0) == {old, quick} and hw(quick, t/0) > end(slow, t/0) and end(slow, t/0) > 0
  - heal_all: true
  - clients: off
  - wait: whole() and unacked() == 0
  - let: {before: acked()}
  - send: {topic: t, count: 3}
  - expect: acked() == before + 3
  - clients: on
  - {fault: proc.kill, on: old, as: dead}
  - wait: not leader(t/0) in {old, 0} and count(partition.leader, topic='t') > 0
  - expect: down(old) and end(old, t/0) == -1
  - release: dead
  - wait: whole() and follows(old, t/0) == leader(t/0)
  - reset: {from: clients, to: nodes()}
  - elect: {partition: t/0}
  - wait: leads(replicas(t/0)[0], t/0)
