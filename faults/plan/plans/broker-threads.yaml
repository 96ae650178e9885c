name: broker-threads
description: >-
  Stalls single threads of all brokers while leaders change, to find races inside a broker. Only for `--target kafka`.
min_faults: 2
steps:
  - {id: stalls, when: 1s, do: thread.stall, on: all, required: true}
random:
  start: 5s
  every: {exp: 5s}
  hold: 0s
  overlap: 1
  choose:
    - name: leadership returns
      steps:
        - {id: away, do: proc.restart, on: leader, hold: 0s}
        - {id: back, when: {after: away, delay: 3s}, do: partition.elect, hold: 0s}
