#include <doctest/doctest.h>

#include "checker/allowances/allowances_test.h"

namespace ordeal::checker::testing {
namespace {

// Writes 0 to 3 are sent at seconds 1, 2, 7 and 8, and one of them is missing.
Verdict losing(Offset lost, const Context& context) {
  std::vector<std::pair<Offset, std::uint64_t>> log{{0, 0}, {1, 1}, {2, 2}, {3, 3}};
  log.erase(log.begin() + lost);
  return Script().later(1).send(0, 0).later(1).send(1, 1).later(5).send(2, 2).later(1).send(3, 3).audit(log, 4).judge(
      context);
}
std::string loss_of(Offset lost, const Context& context) { return ruling(losing(lost, context), "lost-write"); }

// n1 is down from second 3 to 6, and n2 takes over at second 5.
Context failover(const char* isr) {
  Context context{.traces = {leader(1, 1, 1, isr), leader(5000 * kMs, 2, 2, "2")}};
  inject(context, "proc.kill", {"n1"}, 3000, 6000);
  return context;
}

TEST_CASE("an unclean election explains a suffix of the earlier writes") {
  Context context = failover("1");
  context.settings.unclean = true;
  CHECK(loss_of(1, context) == "unclean-election");
  CHECK(loss_of(0, context) == "violated");
  CHECK(loss_of(2, context) == "violated");
  SUBCASE("it must be enabled") { context.settings.unclean = false; }
  SUBCASE("the leader must be from outside the ISR") { context.traces = failover("1,2").traces; }
  SUBCASE("it must be in that partition") { context.traces.back().body["partition"] = 1; }
  SUBCASE("the user must not demand durability") { context.promise_set = "durable"; }
  CHECK(loss_of(1, context) == "violated");
}

TEST_CASE("with acks=1, a leader change explains a suffix of the writes until the old leader stepped down") {
  Context context = failover("1,2");
  CHECK(loss_of(1, context) == "violated");
  context.settings.acks = Acks::leader;
  CHECK(loss_of(1, context) == "unreplicated-write");
  CHECK(loss_of(0, context) == "violated");
  CHECK(loss_of(2, context) == "violated");
  CHECK(ruling(Script().send(0, 0).poll({{0, 0}}).audit({}, 1).judge(context), "vanished-read") == "violated");

  context.faults.front().body["kind"] = "net.partition";
  context.traces.push_back({1, 1, "broker.start", {}});
  context.traces.push_back(
      {7500 * kMs, 1, "partition.follower", {{"topic", "t"}, {"partition", 0}, {"leader_epoch", 2}}});
  CHECK(loss_of(2, context) == "unreplicated-write");
  CHECK(loss_of(3, context) == "violated");

  context.traces = {leader(1, 1, 1), leader(5000 * kMs, 1, 2)};
  CHECK(loss_of(1, context) == "unreplicated-write");
  context.settings.fsync = true;
  CHECK(loss_of(1, context) == "violated");
  context.traces.clear();
  CHECK(loss_of(1, context) == "unknown");
  context.faults.clear();
  CHECK(loss_of(1, context) == "violated");
}

TEST_CASE("a power loss explains earlier writes if it reached the whole ISR") {
  Context context{.traces = {leader(1, 1, 1, "1,2")}, .nodes = {1, 2, 3}};
  inject(context, "node.power_cut", {"n1"}, 3000, 6000);
  CHECK(loss_of(1, context) == "violated");
  inject(context, "node.power_cut", {"n2"}, 4000, 6900);
  CHECK(loss_of(1, context) == "power-loss");
  CHECK(losing(1, context).protection.writes.covered == 2);
  CHECK(loss_of(2, context) == "violated");
  context.traces.clear();
  CHECK(loss_of(1, context) == "unknown");
  context.nodes = {1, 2};
  CHECK(loss_of(1, context) == "power-loss");
  context.settings.fsync = true;
  CHECK(loss_of(1, context) == "violated");
}

TEST_CASE("a corrupt last replica explains no loss while another disk has the committed records") {
  Context context{.settings = {.fsync = true, .min_isr = 2}, .traces = {leader(1, 1, 1), leader(30, 1, 2, "1")}};
  inject(context, "proc.kill", {"n2", "n3"}, 3000, 6000);
  inject(context, "node.rollback", {"n1"}, 4000, 5000);
  CHECK(loss_of(1, context) == "violated");
  SUBCASE("one replica suffices to commit") { context.settings.min_isr = 1; }
  SUBCASE("the others shut down uncleanly without fsync") { context.settings.fsync = false; }
  SUBCASE("a second disk is corrupt") { inject(context, "disk.wipe", {"n2"}, 5000, 5001); }
  CHECK(loss_of(1, context) == "disk-corruption");
  context.traces.push_back(leader(4001 * kMs, 1, 3));
  CHECK(loss_of(1, context) == "disk-corruption");
  context.traces.back().t_ns = 3999 * kMs;
  CHECK(loss_of(1, context) == "violated");
  context.traces.resize(1);
  CHECK(loss_of(1, context) == "violated");
  context.settings.acks = Acks::leader;
  CHECK(loss_of(1, context) == "disk-corruption");
}

// n1 loses power from second 3 to 6, and is the only in-sync replica of this topic.
Context losing_topic(const std::string& lost) {
  Context context = eos();
  for (const char* topic : {"t", "__consumer_offsets", "__transaction_state"})
    context.traces.push_back(leader(1, 1, 1, topic == lost ? "1" : "1,2,3", topic));
  inject(context, "node.power_cut", {"n1"}, 3000, 6000);
  return context;
}

TEST_CASE("a lost log explains only the transactions that depend on it and began before") {
  const auto aborted = [](std::int64_t at_s, const char* topic, const char* property) {
    TxnScript script(1);
    script.later(at_s)
        .init(1)
        .begin(0)
        .put(0, 0, 0, 0)
        .finish(0)
        .poll({{0, 0}})
        .audit({{0, 0}}, 2)
        .data(0, 0, 0)
        .marker(false, 1, 0);
    return ruling(script.judge(losing_topic(topic)), property);
  };
  CHECK(aborted(2, "t", "lost-commit") == "power-loss");
  CHECK(aborted(6, "t", "lost-commit") == "violated");
  CHECK(aborted(2, "__consumer_offsets", "lost-commit") == "violated");
  CHECK(aborted(2, "__transaction_state", "lost-commit") == "power-loss");
  CHECK(aborted(6, "__transaction_state", "lost-commit") == "unknown");
  CHECK(aborted(2, "t", "aborted-transaction-read") == "power-loss");
  CHECK(aborted(2, "__transaction_state", "aborted-transaction-read") == "violated");
}

TEST_CASE("a lost marker explains only an earlier skip of a transactional record by a read_committed consumer") {
  std::int64_t poll_s = 2;
  std::string isolation = "read_committed", expected = "violated";
  Context context = losing_topic("t");
  bool is_transactional = true;
  const auto skip = [&] {
    TxnScript script(1, {{"isolation.level", isolation}});
    script.send(0, 0)
        .init(2)
        .begin(0, 2)
        .put(1, 1, 0, is_transactional ? 0 : history::kNoTxn, 2)
        .finish(0, false, Type::ok, 2);
    script.send(2, 3).later(poll_s).poll({{0, 0}, {3, 2}}).audit({{0, 0}, {1, 1}, {3, 2}}, 5);
    if (is_transactional) script.data(1, 1, 0).marker(true, 4, 0);
    return ruling(script.judge(context), "int-poll-skip");
  };
  CHECK(skip() == "power-loss");
  SUBCASE("the poll must precede the end of the loss") { poll_s = 6; }
  SUBCASE("the partition must have lost records") { context = losing_topic("__transaction_state"); }
  SUBCASE("the consumer must hide aborted records") { isolation = "read_uncommitted"; }
  SUBCASE("the record must be transactional") { is_transactional = false; }
  SUBCASE("the loss must have been observed") {
    context.traces.clear();
    expected = "unknown";
  }
  CHECK(skip() == expected);
}

TEST_CASE("a lost marker does not explain why a consumer has missed a truncation") {
  TxnScript script(1, {{"isolation.level", "read_committed"}, {"check.truncation", "true"}});
  script.invoke(0).info(0);
  script.init(2).begin(0, 2).put(1, 0, 0, 0, 2).put(2, 1, 0, 0, 2).finish(0, true, Type::ok, 2);
  script.recorder().poll_invoke(script.now(), 9);
  script.recorder().read(script.now(), 9, 0, 0, 0, 1);
  script.recorder().read(script.now(), 9, 0, 1, 2, 2);
  script.recorder().poll_done(script.now(), 9, Type::ok, 2);
  script.Script::audit({{0, 1}, {1, 2}}, 3, true, 0, 0, 2);
  CHECK(ruling(script.data(0, 1, 0).marker(true, 2, 0).judge(losing_topic("t")), "poll-skip") == "violated");
}

TEST_CASE("a lost transaction log explains only a write that was taken for an earlier one of the same producer") {
  std::int64_t first_s = 2, pause_s = 5;
  std::int64_t first_txn = 0, second_txn = 0;
  std::string second_id = "w", expected = "violated violated";
  std::uint64_t kept = 0;
  Context context = losing_topic("__transaction_state");
  const auto rulings = [&] {
    TxnScript script(1);
    script.later(first_s).init(1).begin(0).put(0, 0, 0, first_txn).finish(0);
    script.later(pause_s).init(2, second_id).begin(0, 2).put(1, 0, 0, second_txn, 2).finish(0, true, Type::ok, 2);
    const Verdict verdict = script.audit({{0, kept}}, 2).data(0, 0, 0).marker(true, 1, 0).judge(context);
    return ruling(verdict, "lost-write") + " " + ruling(verdict, "inconsistent-offsets");
  };
  CHECK(rulings() == "power-loss power-loss");
  SUBCASE("the earlier write must precede the end of the loss") { first_s = 6; }
  SUBCASE("the later write must follow the beginning of the loss") { pause_s = 0; }
  SUBCASE("the transaction log must have lost records") { context = losing_topic("__consumer_offsets"); }
  SUBCASE("a loss in the partition explains the offset, but not the later write") {
    context = losing_topic("t");
    expected = "violated power-loss";
  }
  SUBCASE("the transactional id must be the same") { second_id = "x"; }
  SUBCASE("the earlier write must be transactional") { first_txn = history::kNoTxn; }
  SUBCASE("the later write must be transactional") { second_txn = history::kNoTxn; }
  SUBCASE("the earlier write must remain") { kept = 1; }
  SUBCASE("the loss must have been observed") {
    context.traces.pop_back();
    expected = "unknown unknown";
  }
  CHECK(rulings() == expected);
}

TEST_CASE("a lost log explains only earlier commits of the groups") {
  const auto forgotten = [](std::int64_t at_s, const char* topic) {
    TxnScript script(1);
    script.commit(3, {"g", "", "", -1}).later(at_s).commit(5, {"g", "", "", -1}).later(60).committed_in_the_end(3);
    return ruling(script.judge(losing_topic(topic)), "committed-offset-regression");
  };
  CHECK(forgotten(2, "__consumer_offsets") == "power-loss");
  CHECK(forgotten(6, "__consumer_offsets") == "violated");
  CHECK(forgotten(2, "t") == "violated");
}

TEST_CASE("a lost log explains no duplicate whose first copy was compacted") {
  Context context = losing_topic("t");
  const auto rewritten = [&] {
    return ruling(Script().invoke(0).poll({{0, 0}}).ok(0, 1).audit({{1, 0}}, 2).judge(context), "duplicate");
  };
  CHECK(rewritten() == "power-loss");
  context.settings = {.compaction = true, .keys = Keys::hot};
  CHECK(rewritten() == "violated");
}

TEST_CASE("a lost log explains a reordering only until the producer has written again") {
  const auto reordered = [](std::int64_t previous_s, bool one_in_flight) {
    Context context = losing_topic("t");
    context.settings.one_in_flight = one_in_flight;
    Script script;
    script.later(previous_s)
        .send(0, 0)
        .later(9)
        .invoke(1)
        .invoke(2)
        .ok(2, 1)
        .ok(1, 2)
        .audit({{0, 0}, {1, 2}, {2, 1}}, 3);
    return ruling(script.judge(context), "int-nonmonotonic-send");
  };
  CHECK(reordered(2, false) == "power-loss");
  CHECK(reordered(6, false) == "violated");
  CHECK(reordered(2, true) == "violated");
}

TEST_CASE("a wiped disk explains no loss once its replica has rejoined the ISR") {
  Context context{.settings = {.acks = Acks::leader}, .traces = {leader(1, 1, 1)}};
  for (const auto& [second, isr] : {std::pair(4U, "1,2"), std::pair(6U, "1,2,3")}) {
    context.traces.push_back(leader(kMs * 1000 * second, 1, 1, isr));
    context.traces.back().body["partition_epoch"] = second;
  }
  inject(context, "node.amnesia", {"n3"}, 3000, 5000);
  CHECK(loss_of(1, context) == "disk-corruption");
  CHECK(loss_of(2, context) == "violated");
  inject(context, "disk.bitflip", {"n3"}, 3000, 5000);
  CHECK(loss_of(2, context) == "disk-corruption");
}

TEST_CASE("a lost partition of __consumer_offsets explains nothing about the groups of another") {
  Context context = losing_topic("__consumer_offsets");
  context.settings.offsets_partitions = 2;
  context.traces.push_back(leader(1, 1, 1, "1,2,3", "__consumer_offsets", 1));
  const auto forgotten = [&](const char* group) {
    TxnScript script(1);
    script.commit(3, {"f", "", "", -1}).commit(3, {"g", "", "", -1}).commit(5, {group, "", "", -1}).later(60);
    script.recorder().audit_offset(script.now(), 20, 0, group, 3);
    return ruling(script.judge(context), "committed-offset-regression");
  };
  CHECK(forgotten("f") == "power-loss");
  CHECK(forgotten("g") == "violated");
}

}  // namespace
}  // namespace ordeal::checker::testing
