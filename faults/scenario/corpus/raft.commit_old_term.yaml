# F3 (KAFKA-12619), figure 8 of the Raft paper. s leads, is cut off and writes what nobody else gets (it fences the
# others). y leads the next term and writes what nobody else gets. s leads again and brings its old entries to z: now a
# majority has them, but nothing of s's own term. Then s dies, and y, whose last term is higher, replaces them.
name: raft.commit_old_term
title: entries from an old term reach a majority, and their leader dies
bug: raft.commit_old_term
cluster:
  nodes: 3
  set: {controller.quorum.fetch.timeout.ms: 4000, ordeal.metadata.log.max.entries: 8}  # and thus one entry at a time
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 2s
  - let: {s: controller()}
  - let: {one: "(nodes() - {s})[0]", two: "(nodes() - {s})[1]"}
  - drop: {api: raft_append_request, from: "{one, two}", to: "{one, two}", count: 100000}
  - let: {before: raft_end(s)}
  - isolate: {node: s, listener: control}
  - {wait: "raft_leader(one) == one or raft_leader(two) == two", within: 10s, say: another leader is elected}
  - if: raft_leader(one) == one
    then:
      - let: {y: one, z: two}
    else:
      - let: {y: two, z: one}
  - run: 200ms
  - let: {second: raft_term(y)}
  - {wait: "raft_end(s) > before + 1", within: 5s, say: the first leader continued to write alone}
  - kill: y
  - let: {short: raft_end(z)}
  - heal: {from: s, to: z, listener: control}
  - {wait: "raft_leader(s) == s and raft_term(s) > second", within: 20s, every: step, say: the first leads again}
  - {wait: raft_end(z) > short, within: 5s, every: step, say: an old entry reached the third node}
  - drop: {api: raft_append_request, from: s, to: z, count: 100000}
  - run: 300ms
  - kill: s
  - heal_all: true
  - start: y
  - {wait: "raft_leader(y) == y", within: 20s, say: the second leads again}
  - run: 1s
  - if: ran() > 0  # else s would refuse to go on for ever
    then:
      - disk: {node: s, fault: wipe}
  - start: s
  - run: 3s
