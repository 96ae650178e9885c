# D11 (Redpanda PR#31483): an offset was committed long ago. A transaction that is open holds the next one, so it is in use; the
# transaction aborts, and the group goes on from the old one.
name: grp.expire_staged
title: old offsets expire while an open transaction would replace one
bug: grp.expire_staged
cluster:
  nodes: 1
  set:
    offsets.topic.num.partitions: 1
    transaction.state.log.num.partitions: 1
    offsets.retention.minutes: 1
    offsets.retention.check.interval.ms: 20000
    group.initial.rebalance.delay.ms: 0
workload: {producers: 0, linger_ms: 0, request_timeout_ms: 1000, topics: [{name: t, partitions: 1, replication: 1}]}
script:
  - {send: {topic: t, count: 10}}
  - txn: {client: a, id: pay, version: 2, timeout: 60s, group: g, offsets: {t/0: 5}, send: {t/0: 1}, end: commit}
  - run: 50s
  - txn: {client: a, group: g, offsets: {t/0: 9}, send: {t/0: 1}}
  - run: 31s
  - txn: {client: a, end: abort}
  - member: {client: m, group: g, topics: [t], commits: false, ask: true}
  - {wait: received(m) > 0}
  - member: {client: m, commit: {}}
