# The probe of streams groups, while their coordinator fails over and heartbeats are lost. Each seed generates other faults.
name: streams
cluster: {nodes: 3, shuffle: true, buggify: true, set: {offsets.topic.num.partitions: 1, offsets.topic.segment.bytes: 8192}}
workload: {rate: 10, topics: [{name: t, partitions: 1, replication: 3}], probes: [streams-group]}
time: 12s
plan:
  random:
    every: {exp: 2s}
    hold: {uniform: [200ms, 3s]}
    overlap: 2
    choose:
      - {do: proc.kill, on: leader(__consumer_offsets/0), weight: 3}
      - {do: node.power_cut, on: one, weight: 2}
      - {do: node.power_cut, on: all, weight: 1}
      - {do: proc.pause, on: leader(__consumer_offsets/0), weight: 1}
      - {do: net.partition, on: one, weight: 2}
      - {do: net.message, weight: 2, params: {api: StreamsGroupHeartbeat, reply: true, action: drop}}
      - {do: net.message, weight: 1, params: {api: StreamsGroupHeartbeat, action: delay, by: 1s}}
