# While its metadata store waited for the disk a controller said nothing, and its followers elected another; a follower that
# waited answered nothing, and the controller resigned for want of a majority. Under full load that happened to healthy
# clusters again and again. Now a controller tells that it lives while it waits, and counts who answers its pings.
name: found.slow_metadata_disk
title: metadata syncs take more than half a second, first on the controller and then on its followers
cluster:
  nodes: 3
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 1s
  - let: {c: controller(), had: count(controller.active)}
  - let: {others: "nodes() - {c}"}
  - disk: {node: c, fault: slow, op: sync, path: __cluster_metadata, by: 600ms, count: 3}
  - alter: {topic: t, set: {retention.ms: 3600000}}
  - run: 4s
  - {expect: "controller() == c and count(controller.active) == had", say: a controller with a slow disk remains active}
  - disk: {node: "others[0]", fault: slow, op: sync, path: __cluster_metadata, by: 600ms, count: 3}
  - disk: {node: "others[1]", fault: slow, op: sync, path: __cluster_metadata, by: 600ms, count: 3}
  - alter: {topic: t, set: {retention.ms: 7200000}}
  - run: 4s
  - {expect: "controller() == c and count(controller.active) == had", say: a controller whose followers have slow disks remains active}
