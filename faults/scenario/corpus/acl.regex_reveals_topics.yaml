# J2 (KAFKA-19147): the ACL probe subscribes to every topic by a pattern, before and after its coordinator fails over.
name: acl.regex_reveals_topics
title: a user without rights subscribes by a pattern
bug: acl.regex_reveals_topics
cluster:
  nodes: 3
  set: {offsets.topic.num.partitions: 1, authorizer.class.name: org.apache.kafka.metadata.authorizer.StandardAuthorizer}
workload: {rate: 50, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - wait: leader(__consumer_offsets/0) != 0
  - run: 2s
  - let: {old: leader(__consumer_offsets/0)}
  - stop: old
  - {wait: leader(__consumer_offsets/0) != old, say: another broker coordinates the group}
  - run: 2s
