name: links
description: Delays, drops, duplicates, reorders, throttles and corrupts packets, and breaks and refuses connections.
min_faults: 2
random:
  start: 3s
  every: {exp: 3s}
  hold: {uniform: [1s, 6s]}
  overlap: 2
  choose:
    - {do: net.delay, on: random, weight: 2, params: {by: 50ms, jitter: 100ms}}
    - {do: net.loss, on: leader, weight: 2, params: {percent: 10}}
    - {do: net.duplicate, on: random, weight: 1, params: {percent: 20}}
    - {do: net.reorder, on: random, weight: 1, params: {percent: 20}}
    - {do: net.rate, on: {from: leader, to: follower}, weight: 1, params: {bytes_per_s: 100000, listeners: [replication]}}
    - {do: net.corrupt, on: random, weight: 1, params: {percent: 5}}
    # Fetch responses to clients are spared, because a batch with a wrong CRC can make librdkafka abort.
    - {do: net.corrupt, on: {from: clients, to: all}, weight: 1, params: {percent: 2, checksum: valid}}
    - {do: net.corrupt, on: leader, weight: 1, params: {percent: 2, checksum: valid, listeners: [replication]}}
    - {do: net.clog, on: {from: follower, to: leader}, weight: 1}
    - {do: net.half_open, on: {from: leader, to: follower}, weight: 1, hold: 0s}
    - {do: net.refuse, on: leader, weight: 1, params: {listeners: [client]}}
    - {do: net.reset, on: leader, weight: 1, hold: 0s}
