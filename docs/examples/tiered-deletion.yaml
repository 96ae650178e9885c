name: tiered-deletion
description: After each round, its tiered topic is deleted and the preferred replicas are elected.
cluster:
  config: {remote.log.storage.system.enable: true}
workload: {name: log, rate: 50}
situations: [replication]
rounds: ["fence n1, fence n2, end fence n2, end fence n1, idle, idle, idle"]
time: 60s
