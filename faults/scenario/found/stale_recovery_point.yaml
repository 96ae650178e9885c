# The checkpoints must be lowered before the truncation. Otherwise recovery takes the unflushed records that replaced the
# truncated ones for flushed, and reports their loss as corruption.
name: found.stale_recovery_point
title: a replica truncates below its recovery point, becomes the only in-sync one, and loses power
cluster:
  nodes: 5
  set:
    unclean.leader.election.enable: "true"
    log.flush.interval.messages: "1000000"
    log.flush.offset.checkpoint.interval.ms: "600000"
    replica.high.watermark.checkpoint.interval.ms: "100"
workload:
  rate: 50
  linger_ms: 0
  topics: [{name: t, partitions: 1, replication: 2, configs: {min.insync.replicas: "1"}}]
script:
  - run: 200ms
  - let: {stale: "followers(t/0)[0]", ahead: "leader(t/0)"}
  - kill: stale
  - run: 5s
  - stop: ahead
  - {wait: "down(ahead)", message: the leader has stopped and written its recovery point}
  - start: stale
  - {wait: "leads(stale, t/0)", message: the stale replica is elected}
  - start: ahead
  - {wait: whole(), message: the former leader truncates and rejoins the ISR}
  - kill: stale
  - {wait: "leads(ahead, t/0)", message: it leads again}
  - run: 2s
  - power_cut: ahead
  - start: ahead
  - {wait: "leads(ahead, t/0)", message: it leads after the power failure}
  - start: stale
  - {wait: whole(), message: both replicas are in sync}
  - {expect: "count(partition.corrupt) == 0", message: no log was reported as corrupt}
  - run: 1s
