# D11 (KAFKA-5247, Redpanda PR#31483): a member commits an offset while a transaction holds another one, and then the
# transaction commits. The member's is the later record, and stays.
name: grp.order_by_marker
title: an offset is committed while a transaction has staged another, which commits later
bug: grp.order_by_marker
cluster:
  nodes: 3
  set: {offsets.topic.num.partitions: 1, transaction.state.log.num.partitions: 1, group.initial.rebalance.delay.ms: 0}
workload: {rate: 50, topics: [{name: t, partitions: 2, replication: 3}]}
script:
  - member: {client: a, group: g, topics: [t], commits: false}
  - {wait: received(a) > 20, say: it reads}
  - txn: {client: p, id: w, send: {t/1: 1}, offsets: {t/0: 9}, member: a}
  - member: {client: a, commit: {t/0: 7}}
  - txn: {client: p, end: commit}
  - {expect: "said(p) == 'committed'"}
  - run: 500ms
