# I10 (KAFKA-17002): a broker hands its partition over, keeps its sessions, and gets it back.
name: share.state_survives_epoch
title: a broker is re-elected after another broker has led
bug: share.state_survives_epoch
cluster:
  nodes: 3
  set: {offsets.topic.num.partitions: 1}
workload:
  rate: 100
  topics: [{name: t, partitions: 1, replication: 3}]
  share: {workers: 2, crash_every_s: 0, slow_every_s: 0, leave_every_s: 0, linger_share: 0, release_share: 0, poison_share: 0, delivery_limit: 10}
script:
  - {wait: "leader(__consumer_offsets/0) != 0 and acked() > 20"}
  - let: {keeper: leader(__consumer_offsets/0)}
  - let: {others: "nodes() - {keeper}"}
  - move: {partition: t/0, to: nodes(), first: "others[0]"}
  - elect: {partition: t/0}
  - {wait: "leader(t/0) != keeper and whole()", say: a broker other than the coordinator leads}
  - let: {old: leader(t/0)}
  - run: 2s
  - move: {partition: t/0, to: nodes(), first: keeper}
  - elect: {partition: t/0}
  - wait: leader(t/0) == keeper
  - run: 2s
  - move: {partition: t/0, to: nodes(), first: old}
  - elect: {partition: t/0}
  - wait: leader(t/0) == old
  - run: 2s
