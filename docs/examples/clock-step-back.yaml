name: clock-step-back
description: A broker loses its connection to the controller while its wall clock is ahead. The clock is then corrected, and the link healed.
workload: {name: log, rate: 100}
time: 25s
steps:
  - {id: ahead, when: 6s, do: clock.jump, on: one(all - controller), params: {offset: 2h}, hold: 8s, required: true}
  - {when: 7s, do: net.refuse, on: controller, params: {listeners: [control]}, hold: 9s, required: true}
  - {when: 9s, do: net.reset, on: {from: same(ahead), to: controller}, params: {listeners: [control]}, required: true}
