name: app-commits
description: >-
  Kills an instance of an application at each step of its protocol: after a write, during a rebalance, and before and after its offsets and
  its transaction are committed. A step that the application does not take is recorded as missed.
app: {}
time: 90s
min_faults: 4
# Each `net.message` step waits for an instance's next message of that kind, and keeps it from arriving until the instance is dead.
steps:
  - {id: written, when: 1s, do: net.message, on: {to: one(app)}, params: {api: Produce, reply: true, action: delay, by: 2s}, hold: 15s}
  - {id: kill-written, when: {after: written, phase: begin}, do: proc.kill, on: to(written), hold: 0s}
  - {id: joining, when: {after: kill-written}, do: net.message, on: {to: to(written)}, params: {api: SyncGroup, reply: true, action: delay, by: 2s}, hold: 30s}
  - {id: kill-joining, when: {after: joining, phase: begin}, do: proc.kill, on: to(joining), hold: 0s}
  # Without transactions.
  - {id: committing, when: 20s, do: net.message, on: {from: one(app)}, params: {api: OffsetCommit, action: drop}, hold: 30s}
  - {id: kill-committing, when: {after: committing, phase: begin}, do: proc.kill, on: from(committing), hold: 0s}
  - {id: committed, when: {after: kill-committing, delay: 10s}, do: net.message, on: {to: one(app)}, params: {api: OffsetCommit, reply: true, action: delay, by: 2s}, hold: 30s}
  - {id: kill-committed, when: {after: committed, phase: begin}, do: proc.kill, on: to(committed), hold: 0s}
  # With transactions.
  - {id: ending, when: 20s, do: net.message, on: {from: one(app)}, params: {api: EndTxn, action: drop}, hold: 30s}
  - {id: kill-ending, when: {after: ending, phase: begin}, do: proc.kill, on: from(ending), hold: 0s}
  - {id: ended, when: {after: kill-ending, delay: 10s}, do: net.message, on: {to: one(app)}, params: {api: EndTxn, reply: true, action: delay, by: 2s}, hold: 30s}
  - {id: kill-ended, when: {after: ended, phase: begin}, do: proc.kill, on: to(ended), hold: 0s}
  - {id: adding, when: {after: kill-ended, delay: 10s}, do: net.message, on: {from: one(app)}, params: {api: TxnOffsetCommit, action: drop}, hold: 30s}
  - {id: kill-adding, when: {after: adding, phase: begin}, do: proc.kill, on: from(adding), hold: 0s}
