# I2 (apache/kafka 23074): a write of state is held until its leader has written many more. It arrives last, and the leader dies.
name: share.start_regresses
title: an old state write arrives after newer ones
bug: share.start_regresses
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
  - hold: {as: late, api: WriteShareGroupState, from: old}
  - run: 5s
  - clients: off
  - run: 2s
  - release: late
  - run: 200ms
  - kill: old
  - run: 3s
