# D8 (KIP-447, KAFKA-9365): a worker reads, and is cut off for longer than its session. Another one has taken over when its
# producer commits the first one's offsets in a transaction.
name: grp.txn_commit_unfenced
title: a producer commits offsets for a member whose partitions were reassigned
bug: grp.txn_commit_unfenced
cluster:
  nodes: 3
  set: {offsets.topic.num.partitions: 1, transaction.state.log.num.partitions: 1, group.initial.rebalance.delay.ms: 0}
workload: {rate: 50, topics: [{name: t, partitions: 2, replication: 3}]}
script:
  - member: {client: a, group: g, topics: [t], commits: false}
  - {wait: received(a) > 20, say: it reads}
  - txn: {client: p, id: w, timeout: 30s, send: {t/1: 1}}
  - cut: {from: a, to: nodes()}
  - member: {client: b, group: g, topics: [t]}
  - {wait: owned(b) == 2, say: the other takes over}
  - run: 500ms
  - txn: {client: p, offsets: {t/0: 5}, member: a, end: commit}
  - txn: {client: p, send: {t/1: 1}, end: commit}
  - heal: {from: a, to: nodes()}
  - run: 500ms
