# J1 (KAFKA-13649): clients reach a broker as soon as it has restarted.
name: acl.served_before_load
title: a broker restarts while a user without rights sends requests
bug: acl.served_before_load
cluster:
  nodes: 3
  set: {offsets.topic.num.partitions: 1, authorizer.class.name: org.apache.kafka.metadata.authorizer.StandardAuthorizer}
workload: {rate: 50, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - wait: acked() > 20
  - let: {victim: leader(t/0)}
  - kill: victim
  - run: 5s
  - start: victim
  - {wait: whole(), say: the broker serves again}
  - run: 1s
