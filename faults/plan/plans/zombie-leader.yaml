name: zombie-leader
description: Isolates the leader from the other brokers, but not from its clients, which still treat it as the leader.
min_faults: 1
steps:
  - id: zombie
    when: 5s
    do: net.partition
    on: leader
    params: {shape: brokers-not-clients}
    hold: 15s
    required: true
  - id: again
    when: {after: zombie, delay: 8s}
    do: net.partition
    on: leader
    params: {shape: brokers-not-clients}
    hold: 15s
