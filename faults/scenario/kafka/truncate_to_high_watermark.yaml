# KAFKA-1211, KIP-101. Without leader epochs, a follower truncates to its own high watermark, which lags behind the leader's.
name: kafka.truncate_to_high_watermark
title: a follower truncates an acknowledged record, and is elected before it has fetched it again
cluster:
  nodes: 3
  set:
    zookeeper.session.timeout.ms: 3000
    auto.leader.rebalance.enable: false
    replica.lag.time.max.ms: 60000
    replica.fetch.wait.max.ms: 10000  # a follower learns the high watermark only from its next response
    min.insync.replicas: 1
workload: {rate: 20, idempotence: false, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - clients: off
  - let: {first: "replicas(t/0)[0]", second: "replicas(t/0)[1]", third: "replicas(t/0)[2]"}
  - repeat: {times: 3, do: [{send: {topic: t}}]}
  - {wait: "hw(third, t/0) < hw(first, t/0)", within: 1s, message: the followers have not learned that the last record is committed}
  - hold: {as: refetch, api: Fetch, from: third, to: second, count: 1000}
  - kill: first
  - {wait: "leader(t/0) == second and held(refetch) > 0", message: the third replica follows the second}
  - kill: second
  - {wait: "leads(third, t/0)", message: the third replica leads}
  - release: refetch
  - send: {topic: t, count: 5}
