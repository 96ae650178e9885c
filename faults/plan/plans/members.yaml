name: members
description: >-
  Delays, duplicates and drops individual requests of consumer groups (KIP-848) and share groups, and drops their
  responses.
min_faults: 3
random:
  start: 2s
  every: {exp: 1s}
  hold: {uniform: [2s, 6s]}
  overlap: 8
  choose:
    - {do: net.message, weight: 2, params: {api: ConsumerGroupHeartbeat, action: delay, by: 3s, count: 2}}
    - {do: net.message, weight: 2, params: {api: ConsumerGroupHeartbeat, action: duplicate, count: 3}}
    - {do: net.message, weight: 2, params: {api: ConsumerGroupHeartbeat, reply: true, action: drop, count: 2}}
    - {do: net.message, weight: 1, params: {api: OffsetCommit, action: delay, by: 3s, count: 2}}
    - {do: net.message, weight: 1, params: {api: ShareGroupHeartbeat, reply: true, action: drop, count: 2}}
    - {do: net.message, weight: 1, params: {api: ShareFetch, action: duplicate, count: 2}}
    - {do: net.message, weight: 2, params: {api: ShareFetch, reply: true, action: drop}}
    - {do: net.message, weight: 2, params: {api: ShareAcknowledge, action: delay, by: 4s}}
    - {do: net.message, weight: 1, params: {api: ShareAcknowledge, action: duplicate, count: 2}}
    - {do: net.message, weight: 2, params: {api: ShareAcknowledge, reply: true, action: drop}}
