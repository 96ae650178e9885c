# A broker that starts on an empty disk tells the controller, which counts on its log no more. One that died before it could
# tell found the directory that it had made itself, took it for what it had before, and was elected with nothing in it.
# Now a new directory is marked as such until the cluster knows.
name: found.disk_lost_unheard
title: a broker loses its disk, starts, and dies again before it has registered
cluster:
  nodes: 3
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 2, configs: {min.insync.replicas: "2"}}]}
script:
  - run: 500ms
  - let: {lead: leader(t/0), other: only(followers(t/0))}
  - kill: other
  - {wait: other in elr(t/0), within: 10s, say: the one that is down may still be elected}
  - disk: {node: other, fault: wipe}
  - isolate: {node: other, listener: control}
  - start: other
  - run: 300ms
  - kill: other
  - rejoin: {node: other, listener: control}
  - kill: lead
  - start: other
  - run: 5s
  - {expect: leader(t/0) != other, say: the empty replica does not lead}
  - start: lead
  - {wait: whole(), within: 30s, say: the cluster is healthy}
