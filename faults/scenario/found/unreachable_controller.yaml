# Raft responses reach a controller on its followers' connections, but replies to its pings arrive on its own. A controller
# whose listener refuses connections must resign although its pings succeed. Otherwise it commits nothing, and its
# heartbeats prevent an election.
name: found.unreachable_controller
title: the control listener of the controller refuses connections
cluster:
  nodes: 3
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 1s
  - let: {c: controller()}
  - {fault: net.refuse, on: c, params: {listeners: [control]}, as: refusal}
  - {fault: net.reset, on: c, params: {listeners: [control]}, as: reset}
  - release: reset
  - {wait: "count(controller.resigned, n=c) > 0", within: 3s, say: the controller resigns}
  - {wait: "count(controller.active) > count(controller.active, n=c)", within: 3s, say: another node takes over}
  - release: refusal
  - {wait: whole(), within: 30s, say: the cluster recovers}
