# F2 (KAFKA-10527): of five voters a is elected with the votes of b and c. b restarts; then e, who had everything but
# the last answer to its pre-vote, asks for votes in the same term. With b's second vote it leads that term too.
name: raft.vote_not_persisted
title: a voter restarts between the requests of two candidates in one term
bug: raft.vote_not_persisted
cluster: {nodes: 5}
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 2s
  # The old leader has the longest log: whoever else is elected must not need the vote of anyone who has more.
  - let: {a: controller()}
  - let: {rest: "nodes() - {a}"}
  - let: {b: "rest[0]", c: "rest[1]", e: "rest[2]", x: "rest[3]"}
  - cut: {from: a, to: rest, listener: control}
  - cut: {from: b, to: "{c, e, x}", listener: control}
  - cut: {from: c, to: "{e, x}", listener: control}
  - cut: {from: e, to: x, listener: control}
  - {wait: controller() == 0, within: 5s, say: the controller resigned}
  - run: 1s
  - let: {term: raft_term(e)}
  - {expect: "all(n in nodes(): raft_term(n) == term)", say: all are in one term}
  # Both a and e ask whether they would be elected. The answers are under way.
  - hold: {as: first, api: raft_pre_vote_response, from: "{b, c}", to: a}
  - hold: {as: second, api: raft_pre_vote_response, from: x, to: e}
  - hold: {as: third, api: raft_pre_vote_response, from: c, to: e}
  - drop: {api: raft_pre_vote_response, from: b, to: e, count: 1000}
  - drop: {api: raft_pre_vote_response, from: "{a, e}", to: "{b, c, x}", count: 1000}
  - heal: {from: a, to: "{b, c}", listener: control}
  - heal: {from: e, to: "{b, c, x}", listener: control}
  - {wait: "held(first) >= 2 and held(second) > 0 and held(third) > 0", within: 5s, every: step, say: the pre-vote responses to both candidates are held}
  # a is elected; nobody hears more of it.
  - drop: {api: raft_append_request, from: a, count: 1000}
  - release: first
  - {wait: "raft_leader(a) == a and raft_term(a) == term + 1", within: 1s, every: step, say: a leads the next term}
  - run: 5ms
  - cut: {from: a, to: b, listener: control}
  - kill: b
  - start: b
  - {wait: raft_term(b) == term + 1, within: 5s, every: step, say: b is back}
  - run: 150ms  # e is connected to it again
  - release: second
  - run: 5ms
  - release: third  # behind c's old answer waits its next one, in a's term
  - run: 1s
  - heal_all: true
  - run: 3s
