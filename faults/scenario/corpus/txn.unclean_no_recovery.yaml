# C18 (KAFKA-7408, KIP-704): a replica without the marker of a transaction is elected uncleanly. The coordinator has seen the marker
# written, and never asks for it again.
name: txn.unclean_no_recovery
title: a replica that has a transaction's record but not its marker is elected
bug: txn.unclean_no_recovery
cluster:
  nodes: 3
  set: {transaction.state.log.num.partitions: 1, replica.lag.time.max.ms: 500}
workload:
  producers: 0
  linger_ms: 0
  request_timeout_ms: 1000
  topics: [{name: t, partitions: 1, replication: 2, configs: {min.insync.replicas: 1, unclean.leader.election.enable: true}}]
script:
  - txn: {client: a, id: pay, version: 2, timeout: 30s, send: {t/0: 1}}
  - let: {old: leader(t/0), stale: "followers(t/0)[0]"}
  - {wait: "hw(stale, t/0) == 1", within: 5s}
  - cut: {from: old, to: stale, listener: replication}
  - txn: {client: a, end: commit}
  - {wait: "isr(t/0) == {old}", say: it is alone}
  - {expect: said(a) == 'committed'}
  - run: 500ms
  - kill: old
  - {wait: leader(t/0) == stale, say: the stale replica leads}
  - heal_all: true
  - run: 1s
