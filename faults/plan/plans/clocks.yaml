name: clocks
description: Makes wall clocks jump and drift and timers run fast or slow, along with kills and pauses.
min_faults: 2
random:
  start: 3s
  every: {exp: 4s}
  hold: {uniform: [2s, 10s]}
  overlap: 3
  choose:
    - {do: clock.jump, on: leader, weight: 1, params: {offset: 2h}}
    - {do: clock.jump, on: random, weight: 1, params: {offset: -40s}}
    - {do: clock.drift, on: random, weight: 1, params: {ppm: 500}}
    - {do: clock.drift, on: random, weight: 2, params: {ppm: 200000, timers: true}}
    - {do: clock.drift, on: controller, weight: 2, params: {ppm: -200000, timers: true}}
    - {do: clock.drift, on: leader, weight: 2, params: {ppm: -100000, timers: true}}
    - {do: proc.kill, on: leader, weight: 2}
    - {do: proc.pause, on: random, weight: 1}
