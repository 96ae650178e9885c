# G8 (franz-go v1.20.3, librdkafka 2.4.0): the leader that a consumer reads from dies.
name: cli.switch_uses_request_offset
title: the leader dies while consumers are reading
bug: cli.switch_uses_request_offset
cluster: {nodes: 3}
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 2s
  - let: {old: leader(t/0)}
  - kill: old
  - {wait: "leader(t/0) != old and leader(t/0) != 0", say: another leader is elected}
  - run: 2s
