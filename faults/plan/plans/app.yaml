name: app
description: Kills, pauses, cuts and scales the instances of a program, and breaks brokers meanwhile; the default with --app.
app: {}
min_faults: 1
# Faults at random mostly find a group that stands still after the last one. These come first, each when it is at work again.
steps:
  # Longer than a session of 6 s: the instance comes back with records that are another one's by then.
  - {id: zombie, when: 1s, do: proc.pause, on: one(app), hold: 8s}
  # Without one broker an instance gets stuck between its outputs and its commit, in whichever order it has them.
  # Twice, so that once that broker is not the group's coordinator.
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
