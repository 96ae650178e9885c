name: dns
description: >-
  Restarts a leader while DNS is slow or fails for the other brokers, which must then look up its name again. The faults
  outlast Java's DNS cache of 30 s. Only for `--target docker` and `kubernetes`.
time: 4m
min_faults: 4
steps:
  - {id: failing, when: 3s, do: dns.fail, on: all - leader, hold: 50s}
  - {id: restart, when: {after: failing, phase: begin, delay: 25s}, do: proc.restart, on: all - same(failing)}
  - {id: slow, when: {after: restart, delay: 30s}, do: dns.delay, on: all - leader, hold: 50s, params: {by: 4s}}
  - {id: kill, when: {after: slow, phase: begin, delay: 25s}, do: proc.kill, on: all - same(slow), hold: 0s}
