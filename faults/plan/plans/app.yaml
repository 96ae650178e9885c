name: app
description: Kills, pauses, cuts and scales the instances of a program, and breaks brokers meanwhile; the default with --app.
app: {}
min_faults: 2
random:
  start: 1s
  every: {uniform: [3s, 8s]}   # after a kill a group stands still for a session
  hold: {uniform: [1s, 4s]}
  overlap: 2
  choose:
    - {do: proc.kill, on: one(app), weight: 1, hold: {uniform: [0s, 1s]}}
    - {do: proc.pause, on: one(app), weight: 2, hold: {uniform: [2s, 10s]}}
    - {do: net.partition, on: one(app), weight: 1, hold: {uniform: [2s, 10s]}}
    - {do: proc.restart, on: one(app), weight: 1, hold: {uniform: [0s, 6s]}}
    - {do: proc.start, on: one(spare), weight: 1, hold: {uniform: [4s, 10s]}}
    - {do: proc.kill, on: leader, weight: 1}
    - {do: proc.kill, on: group_coordinator, weight: 1}
    - {do: net.partition, on: one, weight: 1}
    - {do: proc.pause, on: leader, weight: 1}
    # Without one broker an instance gets stuck between its outputs and its commit, in whichever order it has them.
    - name: killed halfway
      weight: 7
      steps:
        - {id: stuck, do: net.partition, on: {from: one(app), to: one}, params: {shape: link}, hold: 1500ms}
        - {id: dies, when: {after: stuck, phase: begin, delay: 1s}, do: proc.kill, on: from(stuck), hold: 500ms}
