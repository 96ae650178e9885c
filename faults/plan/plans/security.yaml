name: security
description: >-
  Rotates the brokers' certificate, lets the clients' OAuth token expire, revokes their ACLs and lowers their quota,
  while leaders are killed. It implies `--security sasl_ssl`.
min_faults: 4
steps:
  - {id: rotate, when: 2s, do: tls.rotate, hold: 0s}
  - {id: reconnect, when: {after: rotate}, do: net.reset, on: all, hold: 0s}
  - {id: write, when: {after: reconnect, delay: 1s}, do: acl.revoke, params: {operation: write}, hold: 2s}
  - {id: quota, when: {after: write, delay: 2s}, do: quota.lower, params: {bytes_per_s: 20000}, hold: 3s}
  - {id: token, when: {after: quota, delay: 2s}, do: token.expire, hold: 2s}
random:
  start: 30s
  every: {exp: 6s}
  hold: {uniform: [1s, 4s]}
  overlap: 1
  choose:
    - {do: tls.rotate, weight: 1, hold: 0s}
    - {do: token.expire, weight: 1}
    - {do: acl.revoke, weight: 1, params: {operation: write}}
    - {do: acl.revoke, weight: 1, params: {operation: read}}
    - {do: acl.revoke, weight: 1, params: {operation: all}}
    - {do: quota.lower, weight: 1, params: {bytes_per_s: 20000}}
    - {do: proc.kill, on: leader, weight: 1}
