# A broker that applies two elections together succeeds itself as the leader, and retains its followers' positions although they
# have truncated in between. It needs a dedicated controller (--metadata-nodes 1), so that the metadata crosses the network.
name: kafka.skipped_epoch
title: leadership moves away and back while the leader's metadata is late
property: lost-write
cluster:
  nodes: 3
  set: {replica.lag.time.max.ms: 30000, replica.high.watermark.checkpoint.interval.ms: 5000}  # Kafka's defaults
workload: {rate: 10, request_timeout_ms: 30000, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - clients: off
  - let: {first: leader(t/0), short: "followers(t/0)[0]", truncated: "followers(t/0)[1]"}
  - send: {topic: t, count: 3}
  - {net.message: {from: first, to: short}, params: {action: hold, api: Fetch, reply: true, count: 1000}, as: tail}
  - {net.message: {from: first, to: controller()}, params: {action: hold, api: Fetch, count: 1000}, as: metadata}
  - {wait: "held(tail) > 0 and held(metadata) > 0", message: the leader's metadata and one follower are delayed}
  - send: {topic: t, within: 25s, wait: false}
  - {wait: "end(truncated, t/0) > end(short, t/0)", message: the other follower has an uncommitted record}
  - partition.move: {partition: t/0, to: "{first, short, truncated}", first: short}
  - partition.elect: {partition: t/0}
  - {wait: "leads(short, t/0) and end(truncated, t/0) == end(short, t/0)", message: it has truncated that record}
  - {net.message: {from: truncated, to: first}, params: {action: hold, api: Fetch, count: 1000}}
  - partition.move: {partition: t/0, to: "{first, short, truncated}", first: first}
  - partition.elect: {partition: t/0}
  - {wait: "follows(short, t/0) == first", message: the first leader is elected again}
  - release: metadata
  - release: tail
  - {wait: "end(short, t/0) > end(truncated, t/0)", message: one follower has copied the record}
  - run: 1s
  - partition.move: {partition: t/0, to: "{first, short, truncated}", first: truncated}
  - partition.elect: {partition: t/0}
  - {wait: "leads(truncated, t/0)", message: the in-sync replica without the record leads}
  - send: {topic: t, count: 3}
