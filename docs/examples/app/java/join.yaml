# mvn -q process-classes && ordeal run --plan join.yaml
name: join
app:
  command: exec java -cp 'target/classes:target/lib/*' Join exactly_once_v2
  promise: exactly-once
  joined: true
  inputs:
    - {topic: orders, value: "{id}"}
    - {topic: payments, value: "{amount}"}
  outputs:
    - {topic: bills, expect: 1}
    - {topic: alerts, expect: amount > 900}
min_faults: 1
random:
  every: {uniform: [8s, 15s]}
  hold: {uniform: [0s, 3s]}
  choose:
    - {do: proc.kill, on: one(app), weight: 2}
    - {do: proc.kill, on: leader}
