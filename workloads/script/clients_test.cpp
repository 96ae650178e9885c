// The producers and members of a script, against simulated brokers.
#include "simulator/scripts/play_test.h"

namespace ordeal::sim {
namespace {

TEST_CASE("a script's producer commits, aborts, and is fenced") {
  passes(R"yaml(
  - clients: off
  - txn: {client: a, id: pay, version: 2, send: {t/0: 2}, end: commit}
  - {expect: idle(a) and said(a) == 'committed'}
  - txn: {client: a, send: {t/0: 1}, end: abort}
  - {expect: said(a) == 'aborted'}
  - txn: {client: b, id: pay, version: 1, send: {t/0: 1}, end: commit}
  - {expect: said(b) == 'committed'}
  - txn: {client: a, send: {t/0: 1}, end: commit}
  - {expect: "said(a) != 'committed'", say: it was fenced}
  - cut: {from: b, to: nodes()}
  - {txn: {client: b, send: {t/0: 1}, end: commit}, wait: false}
  - run: 500ms
  - {expect: not idle(b)}
  - heal_all: true
  - {wait: idle(b)}
)yaml");
}

TEST_CASE("a script's transaction commits a group's offsets") {
  const TrialResult trial = play_text(R"yaml(
  - txn: {client: a, id: pay, version: 2, group: g, offsets: {t/0: 1}, end: commit}
  - {expect: said(a) == 'committed'}
)yaml");
  CHECK_MESSAGE(trial.trouble.empty(), trial.trouble);
  CHECK(trial.outcome() != checker::Outcome::fail);  // nothing reads the records, so durability is not checked
}

TEST_CASE("group members join, share partitions, stall, crash and leave, and their history is checked") {
  passes(R"yaml(
  - member: {client: a, group: g, topics: [t]}
  - {wait: received(a) > 5}
  - {expect: "owns(a, t/0) and owned(a) == 1"}
  - let: {first: generation(a)}
  - member: {client: a, commit: {}, ask: true}
  - {expect: "said(a) == 'ok'"}
  - member: {client: b, group: g, topics: [t], polls: false, max_poll: 4s}
  - {expect: "owned(b) == 0 and generation(b) == -1"}
  - member: {client: b, polls: true}
  - {wait: generation(b) > first}
  - member: {client: a, commit: {t/0: 1}, generation: first}
  - {expect: "said(a) == 'refused'", say: that generation is over}
  - member: {client: a, end: crash}
  - {wait: owned(b) == 1, say: the other takes over after the session}
  - cut: {from: b, to: nodes()}
  - run: 200ms
  - heal: {from: b, to: nodes()}
  - member: {client: b, end: leave}
  - {expect: "owned(b) == 0"}
)yaml",
         R"yaml(
cluster: {nodes: 3, set: {offsets.topic.num.partitions: 1, group.initial.rebalance.delay.ms: 0}}
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 500ms
)yaml");
}

}  // namespace
}  // namespace ordeal::sim
