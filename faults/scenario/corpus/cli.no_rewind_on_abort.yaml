# G6 (franz-go v1.21.4, KAFKA-17582): a transaction with the group's offsets is aborted; what was read for it is to be read
# again.
name: cli.no_rewind_on_abort
title: the transaction that contains a member's offsets is aborted
bug: cli.no_rewind_on_abort
cluster:
  nodes: 3
  set: {offsets.topic.num.partitions: 1, transaction.state.log.num.partitions: 1, group.initial.rebalance.delay.ms: 0}
workload: {rate: 50, topics: [{name: t, partitions: 2, replication: 3}]}
script:
  - member: {client: a, group: g, topics: [t], commits: false}
  - {wait: received(a) > 20, say: it reads}
  - member: {client: a, commit: {}}
  - run: 500ms
  - txn: {client: p, id: w, offsets: {t/0: 30, t/1: 30}, member: a, end: abort}
  - member: {client: a, rewind: true}
  - txn: {client: p, send: {t/0: 1}, end: commit}
  - run: 1s
