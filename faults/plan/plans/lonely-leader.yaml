name: lonely-leader
description: >-
  The leader loses both followers and is killed shortly after its ISR shrinks below the minimum. No consumer may have
  seen the records that only this leader had.
min_faults: 2
workload: {rate: 2000, partitions: 3}
cluster:
  config: {replica.lag.time.max.ms: 1500}
steps:
  - id: alone
    when: 5s
    do: net.partition
    on: {from: leader(t/0), to: followers(t/0)}
    params: {shape: link, listeners: [replication]}
    hold: 9s
    required: true
  - id: dead
    when: {event: partition.isr, where: {topic: t, partition: 0, isr_size: 1}, delay: 1500ms}
    do: proc.kill
    on: leader(t/0)
    hold: 5s
    required: true
