name: app
description: >-
  Kills, pauses, isolates and scales the instances of an application, and injects broker faults at the same time. This
  is the default plan with --app where `app-steps` does not apply.
app: {}
min_faults: 1
# A random fault often hits a group that is still stalled by the previous one. These fixed steps come first, and are
# spaced so that the group is processing records again before each.
steps:
  # The pause outlasts the 6 s session timeout, so the instance resumes with records that another instance now owns.
  - {id: zombie, when: 1s, do: proc.pause, on: one(app), hold: 8s}
  # An instance that cannot reach one broker stalls between writing its output and committing, in either order.
  # This is done with two different brokers, so that at least one of them is not the group coordinator.
  - {id: stuck, when: 13s, do: net.partition, on: {from: one(app), to: one}, params: {shape: link}, hold: 1500ms}
  - {id: dies, when: {after: stuck, phase: begin, delay: 1s}, do: proc.kill, on: from(stuck), hold: 500ms}
  - {id: stuck2, when: 23s, do: net.partition, on: {from: one(app), to: one(all - to(stuck))}, params: {shape: link}, hold: 1500ms}
  - {id: dies2, when: {after: stuck2, phase: begin, delay: 1s}, do: proc.kill, on: from(stuck2), hold: 500ms}
random:
  start: 26s
  every: {uniform: [2s, 6s]}
  hold: {uniform: [1s, 4s]}
  overlap: 2
  choose:
    - {do: proc.kill, on: one(app), weight: 1, hold: {uniform: [0s, 1s]}}
    - {do: proc.pause, on: one(app), weight: 1, hold: {uniform: [2s, 10s]}}
    - {do: net.partition, on: one(app), weight: 2, hold: {uniform: [4s, 10s]}}
    - {do: proc.restart, on: one(app), weight: 1, hold: {uniform: [0s, 6s]}}
    - {do: proc.start, on: one(spare), weight: 1, hold: {uniform: [4s, 10s]}}
    - {do: proc.kill, on: leader, weight: 1}
    - {do: proc.kill, on: group_coordinator, weight: 1}
    - {do: net.partition, on: one, weight: 1}
    - {do: proc.pause, on: leader, weight: 1}
    - name: killed halfway
      weight: 3
      steps:
        - {id: stuck, do: net.partition, on: {from: one(app), to: one}, params: {shape: link}, hold: 1500ms}
        - {id: dies, when: {after: stuck, phase: begin, delay: 1s}, do: proc.kill, on: from(stuck), hold: 500ms}
