# A follower is cut off until it has left the ISR; the pause needs it to have been out, and to be back.
time: 12s
cluster: {config: {replica.lag.time.max.ms: 1500}}
workload: {partitions: 1, rate: 500}
min_faults: 3
steps:
  - {id: cut, when: {condition: acked() > 100}, do: net.partition, on: {from: leader(t/0), to: follower(t/0)},
     params: {shape: link, listeners: [replication]}, until: {condition: size(isr(t/0)) == 2, timeout: 1h}}
  - {id: out, when: {condition: size(isr(t/0)) == 2, since: cut}, do: net.reset, on: {from: clients, to: all}, hold: 0s}
  - {id: pause, when: {condition: whole(), since: out}, do: proc.pause, on: follower(t/0), hold: 100ms, required: true}
  - {id: never, when: {condition: leader(t/0) > 3}, do: proc.kill, on: all}
