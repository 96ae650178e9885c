# ordeal run --plan docs/examples/app/python/to_table.yaml
name: to-table
app:
  command: python3 to_table.py
  promise: effectively-once
  outputs: []
  sink: {command: python3 to_table.py --rows}
min_faults: 2
random:
  every: {uniform: [3s, 8s]}
  hold: {uniform: [0s, 3s]}
  choose:
    - {do: proc.kill, on: one(app), weight: 3}
    - {do: net.partition, on: one(app)}
    - {do: proc.kill, on: leader}
