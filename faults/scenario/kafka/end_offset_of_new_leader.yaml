# KAFKA-2334, KIP-207. A new leader returns its high watermark as the end offset, although the old leader has returned a higher one.
name: kafka.end_offset_of_new_leader
title: a new leader is queried for the end offset before any follower has fetched from it
cluster:
  nodes: 3
  set:
    zookeeper.session.timeout.ms: 3000
    auto.leader.rebalance.enable: false
    replica.lag.time.max.ms: 60000
    replica.fetch.wait.max.ms: 10000  # a follower learns the high watermark only from its next response
workload: {rate: 20, list_end_interval_ms: 50, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - clients: off
  - let: {first: "replicas(t/0)[0]", second: "replicas(t/0)[1]", third: "replicas(t/0)[2]"}
  - repeat: {times: 3, do: [{send: {topic: t}}]}
  - run: 500ms  # a client gets the end offset
  - {wait: "hw(second, t/0) < hw(first, t/0)", within: 1s, message: the followers have not learned that the last record is committed}
  - hold: {as: stalled, api: Fetch, from: third, to: second, count: 1000}
  - kill: first
  - {wait: "leads(second, t/0)", message: the second replica leads}
  - run: 3s
