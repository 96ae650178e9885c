// The life of a transactional id, by behaviour: owners, transactions, time limits, what a new coordinator finds.
#include "broker/coord/txn/txn_shard_test.h"

#include "broker/base/random.h"

using namespace ordeal;
using namespace ordeal::coord;
using namespace ordeal::coord::txn;
using namespace ordeal::coord::txn::testing;
using wire::ErrorCode;

TEST_CASE("a new id gets a producer id at epoch 0, every newcomer the next epoch") {
  Bench bench;
  const InitAnswer first = bench.init();
  CHECK(first.error == ErrorCode::none);
  CHECK(first.producer == Identity{100, 0});
  CHECK(bench.init().producer == Identity{100, 1});
  CHECK(bench.state().state == State::empty);
  CHECK(bench.init({}, 60'000, "other").producer == Identity{101, 0});
}

TEST_CASE("time limits that no producer may ask for") {
  Bench bench;
  CHECK(bench.init({}, 0).error == ErrorCode::invalid_transaction_timeout);
  CHECK(bench.init({}, -1).error == ErrorCode::invalid_transaction_timeout);
  CHECK(bench.init({}, 900'001).error == ErrorCode::invalid_transaction_timeout);
  CHECK(bench.init({}, 900'000).error == ErrorCode::none);
}

TEST_CASE("a transaction: partitions are recorded, its end has markers written, then it is complete") {
  Bench bench;
  const Identity me = bench.init().producer;
  CHECK(bench.add(me, {{"t", 0}, {"t", 1}}) == ErrorCode::none);
  CHECK(bench.state().state == State::ongoing);
  const std::size_t written = bench.log.size();
  CHECK(bench.add(me, {{"t", 1}}) == ErrorCode::none);
  CHECK(bench.log.size() == written);  // known already
  CHECK(bench.add(me, {{"u", 4}}) == ErrorCode::none);
  CHECK(bench.end(me, true).error == ErrorCode::none);
  CHECK(bench.state().state == State::prepare_commit);
  REQUIRE(bench.due.size() == 1);
  CHECK(bench.due[0].commit);
  CHECK(bench.due[0].producer == me);
  CHECK(bench.due[0].partitions == std::set<TopicPartition>{{"t", 0}, {"t", 1}, {"u", 4}});
  bench.settle();
  CHECK(bench.state().state == State::complete_commit);
  CHECK(bench.state().partitions.empty());
}

TEST_CASE("until the markers are written, who wants the id has to come back") {
  Bench bench;
  const Identity me = bench.init().producer;
  bench.add(me);
  bench.end(me, false);
  CHECK(bench.add(me) == ErrorCode::concurrent_transactions);
  CHECK(bench.init().error == ErrorCode::concurrent_transactions);
  CHECK(bench.end(me, false).error == ErrorCode::concurrent_transactions);
  CHECK(bench.end(me, true).error == ErrorCode::invalid_txn_state);
  bench.settle();
  CHECK(bench.end(me, false).error == ErrorCode::none);  // repeated
  CHECK(bench.end(me, true).error == ErrorCode::invalid_txn_state);
  CHECK(bench.add(me) == ErrorCode::none);
}

TEST_CASE("an end without a transaction is refused") {
  Bench bench;
  const Identity me = bench.init().producer;
  CHECK(bench.end(me, true).error == ErrorCode::invalid_txn_state);
  CHECK(bench.end(me, false).error == ErrorCode::invalid_txn_state);
  CHECK(bench.end({100, 0}, true, kExplicit, "nobody").error == ErrorCode::invalid_producer_id_mapping);
  CHECK(bench.add({100, 0}, {{"t", 0}}, kExplicit, "nobody") == ErrorCode::invalid_producer_id_mapping);
}

TEST_CASE("a newcomer ends what is open, and the fenced producer never gets the id back") {
  Bench bench;
  const Identity old = bench.init().producer;
  bench.add(old);
  CHECK(bench.init().error == ErrorCode::concurrent_transactions);
  CHECK(bench.state().state == State::prepare_abort);
  REQUIRE(bench.due.size() == 1);
  CHECK_FALSE(bench.due[0].commit);
  CHECK(bench.due[0].producer == Identity{100, 1});  // above the data's epoch
  bench.settle();
  const Identity me = bench.init().producer;
  CHECK(me == Identity{100, 2});
  const auto records = bench.log.size();
  for (const Identity zombie : {old, Identity{100, 1}}) {
    CHECK(bench.add(zombie) == ErrorCode::producer_fenced);
    CHECK(bench.end(zombie, true).error == ErrorCode::producer_fenced);
    CHECK(bench.end(zombie, false, kEpochPerTransaction).error == ErrorCode::producer_fenced);
    CHECK(bench.init(zombie).error == ErrorCode::producer_fenced);
  }
  CHECK(bench.add({99, 2}) == ErrorCode::invalid_producer_id_mapping);
  CHECK(bench.log.size() == records);
  bench.add(me);
  CHECK(bench.init(old).error == ErrorCode::concurrent_transactions);  // as in Kafka, it aborts what another has open
  bench.settle();
  CHECK(bench.state().state == State::complete_abort);
  CHECK(bench.init(old).error == ErrorCode::producer_fenced);
  CHECK(bench.init(me).error == ErrorCode::none);
}

TEST_CASE("a producer that recovers keeps its id: its claim is granted once, a repetition gets the same answer") {
  Bench bench;
  const Identity first = bench.init().producer;
  const Identity second = bench.init(first).producer;
  CHECK(second == Identity{100, 1});
  CHECK(bench.init(first).producer == second);  // the answer was lost
  bench.fail_over();
  CHECK(bench.init(first).producer == second);  // also for the next coordinator
  CHECK(bench.init({55, 0}).error == ErrorCode::producer_fenced);
  bench.add(second);
  bench.end(second, true);
  bench.settle();
  CHECK(bench.init(first).error == ErrorCode::producer_fenced);  // long granted and used: this is an old request
  CHECK(bench.init(second).producer == Identity{100, 2});
}

TEST_CASE("a producer that recovers with its own transaction open gets the abort's epoch, which its markers cannot touch") {
  Bench bench;
  const Identity me = bench.init().producer;
  bench.add(me);
  CHECK(bench.init(me).error == ErrorCode::concurrent_transactions);
  CHECK(bench.init(me).error == ErrorCode::concurrent_transactions);
  CHECK(bench.state().client_version == kEpochPerTransaction);
  bench.settle();
  CHECK(bench.init(me).producer == Identity{100, 1});
  CHECK(bench.init(me).producer == Identity{100, 1});
}

TEST_CASE("a transaction that takes too long is aborted out of its producer's reach") {
  Bench bench;
  const Identity me = bench.init({}, 5000).producer;
  bench.add(me);
  bench.pass(3s);
  bench.add(me, {{"u", 1}});  // does not buy time
  bench.pass(1999ms);
  bench.tick();
  CHECK(bench.state().state == State::ongoing);
  bench.pass(1ms);
  bench.tick();
  CHECK(bench.state().state == State::prepare_abort);
  REQUIRE(bench.due.size() == 1);
  CHECK(bench.due[0].producer == Identity{100, 1});
  CHECK(bench.add(me) == ErrorCode::producer_fenced);
  bench.settle();
  CHECK(bench.add(me) == ErrorCode::producer_fenced);
  CHECK(bench.end(me, true).error == ErrorCode::producer_fenced);
  CHECK(bench.init(me).producer == Identity{100, 1});  // unless it notices, and nobody came between
}

TEST_CASE("what was decided and could not be written leaves no time limit behind") {
  Bench bench;
  const Identity me = bench.init({}, 5000).producer;
  // The batch was refused: nothing of it is replayed.
  bench.shard.add_partitions({std::string(kId), me, {{"t", 0}}, kExplicit}, ++bench.token, bench.now);
  bench.pass(5s);
  bench.tick();
  CHECK(bench.state().state == State::empty);  // neither aborted nor forgotten
  bench.add(me);
  bench.shard.end({std::string(kId), me, true, kExplicit, kNoProducerId}, ++bench.token, bench.now);
  CHECK(bench.state().state == State::ongoing);
  bench.pass(5s);
  bench.tick();
  CHECK(bench.state().state == State::prepare_abort);
}

TEST_CASE("time limits are looked at on the grid of the scan interval") {
  Bench bench({.scan_interval = 10s});
  const Identity me = bench.init({}, 5000).producer;
  bench.pass(3s);
  bench.add(me);
  CHECK(*bench.shard.next_timer() == Instant(1h + 10s));
  bench.fail_over();
  CHECK(*bench.shard.next_timer() == Instant(1h + 10s));
  bench.pass(60s);
  bench.fail_over();  // the limit has passed meanwhile
  bench.pass(8s);
  bench.tick();
  CHECK(bench.state().state == State::prepare_abort);
}

TEST_CASE("a wall clock that jumps never lengthens a time limit") {
  Bench bench;
  const Identity me = bench.init({}, 5000).producer;
  bench.add(me);
  bench.now.wall -= 1'000'000;
  bench.fail_over();
  bench.pass(5s);
  bench.tick();
  CHECK(bench.state().state == State::prepare_abort);
}

TEST_CASE("what a coordinator prepared and did not finish is due for the next one; one answer counts") {
  Bench bench;
  const Identity me = bench.init().producer;
  bench.add(me);
  bench.end(me, true);
  const MarkersDue first = bench.due.at(0);
  bench.fail_over();
  REQUIRE(bench.due.size() == 1);
  CHECK(bench.due[0].commit);
  CHECK(bench.due[0].producer == me);
  bench.settle();
  CHECK(bench.state().state == State::complete_commit);
  const auto records = bench.log.size();
  bench.perform(bench.shard.on_markers_written(first.transactional_id, first.producer, bench.now));
  CHECK(bench.log.size() == records);
  bench.add(me);  // the next transaction is not ended by the late answer
  bench.perform(bench.shard.on_markers_written(first.transactional_id, first.producer, bench.now));
  CHECK(bench.state().state == State::ongoing);
}

TEST_CASE("an unused id is forgotten, an open one never; who had a forgotten one gets another producer id") {
  Bench bench({.id_expiration = 24h, .scan_interval = Duration::zero()});
  const Identity idle = bench.init().producer;
  const Identity busy = bench.init({}, 60'000, "busy").producer;
  bench.pass(23h);
  bench.add(busy, {{"t", 0}}, kExplicit, "busy");
  bench.end(busy, true, kExplicit, "busy");
  bench.pass(1h);
  bench.tick();
  CHECK(bench.shard.find(kId) == nullptr);
  CHECK_FALSE(bench.log.back().value.has_value());
  CHECK(bench.state("busy").state == State::prepare_commit);
  CHECK(bench.add(idle) == ErrorCode::invalid_producer_id_mapping);
  const auto anew = bench.init(idle);
  CHECK(anew.error == ErrorCode::none);
  CHECK(anew.producer.id != idle.id);
}

TEST_CASE("expiry goes in portions") {
  Bench bench({.id_expiration = 1h, .scan_interval = Duration::zero(), .expired_at_once = 3});
  for (int i = 0; i < 7; ++i) bench.init({}, 60'000, "id" + std::to_string(i));
  bench.pass(1h);
  const Effects some = bench.shard.on_timer(bench.now);
  CHECK(some.batch.records.size() == 3);
  bench.perform(some);
  bench.tick();
  CHECK(bench.shard.all().empty());
}

TEST_CASE("epochs are used up: the next owner gets a new producer id, and a repetition the same one") {
  Bench bench;
  const Identity first = bench.init().producer;
  Transaction old = bench.state();
  old.producer_epoch = 32765;
  bench.perform({.batch = {.records = {to_record(kId, old)}}, .replies = {}, .actions = {}});
  const Identity last = bench.init().producer;
  CHECK(last == Identity{first.id, 32766});
  SUBCASE("for a newcomer") {
    CHECK(bench.init().producer == Identity{101, 0});
    CHECK(bench.init(last).error == ErrorCode::producer_fenced);
  }
  SUBCASE("for itself") {
    CHECK(bench.init(last).producer == Identity{101, 0});
    CHECK(bench.init(last).producer == Identity{101, 0});
    bench.fail_over();
    CHECK(bench.init(last).producer == Identity{101, 0});
    CHECK(bench.init({first.id, 32765}).error == ErrorCode::producer_fenced);
    CHECK(bench.init({101, 0}).producer == Identity{101, 1});
    CHECK(bench.init(last).error == ErrorCode::producer_fenced);
  }
  SUBCASE("with a transaction open: the marker takes the epoch that no producer gets") {
    bench.add(last);
    CHECK(bench.init(last).error == ErrorCode::concurrent_transactions);
    CHECK(bench.due.at(0).producer == Identity{first.id, 32767});
    bench.settle();
    CHECK(bench.init(last).producer == Identity{101, 0});
  }
}

TEST_CASE("whether records of a partition may be taken") {
  Bench bench;
  const Identity me = bench.init().producer;
  const TopicPartition in{"t", 0};
  const TopicPartition out{"t", 1};
  const auto ask = [&](Identity who) {
    const auto answers = bench.shard.verify(std::string(kId), who, {in, out});
    return std::pair(answers.at(in), answers.at(out));
  };
  CHECK(ask(me) == std::pair(ErrorCode::transaction_abortable, ErrorCode::transaction_abortable));
  bench.add(me, {in});
  CHECK(ask(me) == std::pair(ErrorCode::none, ErrorCode::transaction_abortable));
  CHECK(ask({me.id, 5}).first == ErrorCode::producer_fenced);
  CHECK(ask({7, 0}).first == ErrorCode::invalid_producer_id_mapping);
  bench.end(me, true);
  CHECK(ask(me).first == ErrorCode::concurrent_transactions);
  bench.settle();
  CHECK(ask(me).first == ErrorCode::transaction_abortable);
}

TEST_CASE("lists know states, producers and how long it takes") {
  Bench bench;
  const Identity me = bench.init().producer;
  bench.init({}, 60'000, "idle");
  bench.add(me);
  bench.pass(10s);
  CHECK(bench.shard.list({}, bench.now).size() == 2);
  const auto open = bench.shard.list({.states = {State::ongoing}, .producer_ids = {}}, bench.now);
  REQUIRE(open.size() == 1);
  CHECK(open[0].first == kId);
  CHECK(bench.shard.list({.states = {}, .producer_ids = {101}}, bench.now).at(0).first == "idle");
  CHECK(bench.shard.list({.states = {State::ongoing}, .producer_ids = {}, .longer_than_ms = 9999}, bench.now).size() ==
        1);
  CHECK(
      bench.shard.list({.states = {State::ongoing}, .producer_ids = {}, .longer_than_ms = 10'000}, bench.now).empty());
}
