name: remote-snapshot
description: >-
  A replica is rebuilt from tiered storage and elected. It must still recognize the retries and the epochs of
  idempotent producers. No fault is injected.
cluster: {config: {remote.log.storage.system.enable: true}}
workload: {name: log, rate: 50, producers: 1, consumers: 1}
situations: [retry-after-failover, overtaken-batch, new-producer-epoch]
rounds: [idle]
time: 30s
