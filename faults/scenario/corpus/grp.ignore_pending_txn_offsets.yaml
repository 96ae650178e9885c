# D9 (KIP-447): a transaction that moves the group's offsets is committed, and its markers are still on their way when a
# member asks where to go on.
name: grp.ignore_pending_txn_offsets
title: a member fetches offsets while the markers of a committed transaction are delayed
bug: grp.ignore_pending_txn_offsets
cluster:
  nodes: 3
  set: {offsets.topic.num.partitions: 1, transaction.state.log.num.partitions: 1, group.initial.rebalance.delay.ms: 0}
workload: {rate: 50, topics: [{name: t, partitions: 2, replication: 3}]}
script:
  - member: {client: a, group: g, topics: [t], commits: false}
  - {wait: received(a) > 20, say: it reads}
  - member: {client: a, commit: {t/0: 5}}
  - txn: {client: p, id: w, send: {t/1: 1}, offsets: {t/0: 7}, member: a, end: commit}
  - {expect: "leader('__transaction_state'/0) != leader('__consumer_offsets'/0)", say: there are two coordinators}
  - hold: {api: WriteTxnMarkers, as: late, count: 100}
  - txn: {client: p, offsets: {t/0: 9}, member: a, end: commit}
  - {expect: "said(p) == 'committed'"}
  - {member: {client: a, ask: true}, wait: false}
  - run: 500ms
  - release: late
  - {wait: idle(a)}
