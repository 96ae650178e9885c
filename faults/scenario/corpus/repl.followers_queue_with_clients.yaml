# A22 (KIP-402, KAFKA-7730): more clients want a connection than max.connections allows. A follower restarts, and while it is away
# a client takes its place.
name: repl.followers_queue_with_clients
title: clients exhaust a leader's connections, and then a follower returns
bug: repl.followers_queue_with_clients
cluster: {nodes: 3, set: {max.connections: 5, replica.lag.time.max.ms: 1000}}
workload: {rate: 50, linger_ms: 0, producers: 2, consumers: 6, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 1s
  - let: {lead: leader(t/0), other: "followers(t/0)[0]"}
  - kill: other
  - {wait: "isr(t/0) == nodes() - {other}", within: 20s}
  - run: 1s
  - start: other
  - run: 5s
