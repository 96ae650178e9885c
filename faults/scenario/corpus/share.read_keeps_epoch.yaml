# I3 (KAFKA-17796): a leader does not hear that it is deposed, and its consumers go on acknowledging. Those who come anew find its
# successor, which has read the state but cannot write.
name: share.read_keeps_epoch
title: a deposed leader writes state after its successor has read it
bug: share.read_keeps_epoch
cluster:
  nodes: 3
  set: {offsets.topic.num.partitions: 1}
workload:
  rate: 60
  topics: [{name: t, partitions: 1, replication: 3}]
  share: {workers: 4, crash_every_s: 0, slow_every_s: 0, leave_every_s: 2, linger_share: 0.8, release_share: 0, poison_share: 0, delivery_limit: 10, back_after_s: 0.2, lock_ms: 1000, poll_max: 5, exact_share: 1}
script:
  - {wait: "leader(__consumer_offsets/0) != 0 and acked() > 20"}
  - let: {keeper: leader(__consumer_offsets/0)}
  - let: {others: "nodes() - {keeper}"}
  - move: {partition: t/0, to: nodes(), first: "others[0]"}
  - elect: {partition: t/0}
  - {wait: "leader(t/0) != keeper and whole()", say: a broker other than the coordinator leads}
  - let: {old: leader(t/0)}
  - run: 2s
  - move: {partition: t/0, to: "others", first: old}
  - {wait: "replicas(t/0)[1] != keeper and size(isr(t/0)) == 2"}
  - drop: {api: WriteShareGroupState, from: "others - {old}", count: 10}
  - isolate: {node: old, listener: control}
  - {wait: "leader(t/0) != old and leader(t/0) != 0"}
  - run: 10s
