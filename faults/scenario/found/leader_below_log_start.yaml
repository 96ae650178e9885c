# The followers cannot truncate below their log start offset, so they must start over. Otherwise the ISR stays below its
# minimum, and the leader's log never grows to reach them.
name: found.leader_below_log_start
title: an unclean election chooses a leader whose log ends below its followers' log start
cluster: {nodes: 5, set: {unclean.leader.election.enable: "true", log.retention.check.interval.ms: "200"}}
workload:
  rate: 50
  linger_ms: 0
  topics: [{name: t, partitions: 1, replication: 3, configs: {min.insync.replicas: "2", segment.ms: "300", retention.bytes: "3000"}}]
script:
  - run: 200ms
  - let: {stale: "followers(t/0)[0]"}
  - let: {others: "replicas(t/0) - {stale}"}
  - kill: stale
  - run: 15s
  - start: stale
  - cut: {from: stale, to: others, listener: replication}
  - kill: others
  - {wait: "leads(stale, t/0)", message: the stale replica is elected}
  - heal_all: true
  - start: others
  - {wait: whole(), message: the followers rejoin the ISR}
  - run: 1s
