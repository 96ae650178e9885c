name: lost-replies
description: >-
  Repeatedly blocks the traffic between the clients and one leader for a second or two, without a leader change.
  Responses to appended batches are lost, so the broker must recognise the retries as duplicates.
workload: {name: log}
min_faults: 3
random:
  start: 4s
  every: {uniform: [5s, 7s]}
  hold: {uniform: [1s, 2s]}
  overlap: 1
  choose:
    - {do: net.partition, on: {from: clients, to: leader}, params: {shape: client-broker}, weight: 1}
