name: pods
description: >-
  Deletes and evicts pods, one at a time, and then deletes all of them at once. Only for `--target kubernetes`.
time: 4m
min_faults: 2
steps:
  - {id: delete, when: 5s, do: pod.delete, on: leader, required: true}
  - {id: evict, when: {after: delete, delay: 5s}, do: pod.evict, on: leader}
  - {id: delete-all, when: {after: evict, delay: 5s}, do: pod.delete, on: all}
