name: controller-link
description: >-
  Blocks only the link between one broker and the controller. With three nodes, that is enough to create a zombie
  leader.
min_faults: 1
steps:
  - id: link
    when: 5s
    do: net.partition
    on: {from: one(up - controller), to: controller}
    params: {shape: link}
    hold: 15s
    required: true
  - id: control-only
    when: {after: link, delay: 8s}
    do: net.partition
    on: {from: one(up - controller), to: controller}
    params: {shape: link, listeners: [control]}
    hold: 15s
