// Tests that a shard retries its own writes when the log rejects them, but not those that a producer requested.
#include "broker/coord/txn/txn_shard_test.h"

using namespace ordeal;
using namespace ordeal::coord;
using namespace ordeal::coord::txn;
using namespace ordeal::coord::txn::testing;
using wire::ErrorCode;

TEST_CASE("a transaction whose markers are written completes as soon as the log accepts the write") {
  Bench bench;
  const Identity producer = bench.init().producer;
  bench.add(producer);
  bench.end(producer, true);
  bench.log_refuses = true;
  bench.settle();
  CHECK(bench.state().state == State::prepare_commit);
  bench.tick();  // not immediately, which would retry in a busy loop
  bench.pass(5s);
  bench.tick();
  CHECK(bench.state().state == State::prepare_commit);
  bench.log_refuses = false;
  bench.pass(5s);
  bench.tick();
  CHECK(bench.state().state == State::complete_commit);
  CHECK(bench.add(producer) == ErrorCode::none);
}

TEST_CASE("a timed-out transaction is ended as soon as the log accepts the write") {
  Bench bench;
  const Identity producer = bench.init({}, 10'000).producer;
  bench.add(producer);
  bench.log_refuses = true;
  bench.pass(10s);
  bench.tick();
  CHECK(bench.state().state == State::ongoing);
  bench.log_refuses = false;
  bench.pass(5s);
  bench.tick();
  CHECK(bench.state().state == State::prepare_abort);
}

TEST_CASE("transactional ids expire in smaller batches when the log rejects a large one") {
  Bench bench({.id_expiration = 1h, .scan_interval = Duration::zero()});
  for (int i = 0; i < 12; ++i) bench.init({}, 60'000, "id" + std::to_string(i));
  const std::size_t before = bench.log.size();
  bench.log_refuses = true;
  bench.log_takes = 3;
  for (int i = 0; i < 3; ++i) {
    bench.pass(i == 0 ? Duration(1h) : Duration(2s));
    bench.tick();
  }
  CHECK(bench.shard.all().size() == 12);
  bench.log_refuses = false;
  bench.pass(2s);
  const Effects some = bench.shard.on_timer(bench.now);
  CHECK(some.batch.records.size() == 3);
  bench.perform(some);
  bench.tick();
  CHECK(bench.shard.all().empty());
  CHECK(bench.log.size() == before + 12);
}

TEST_CASE("a rejected commit leaves the transaction open, with its original deadline") {
  Bench bench;
  const Identity producer = bench.init({}, 10'000).producer;
  bench.add(producer);
  bench.pass(6s);
  bench.log_refuses = true;
  bench.perform(
      bench.shard.end({std::string(kId), producer, true, kExplicit, kNoProducerId}, ++bench.token, bench.now));
  CHECK(bench.state().state == State::ongoing);
  CHECK(bench.due.empty());
  bench.log_refuses = false;
  CHECK(bench.shard.next_timer() == bench.now.now + 4s);
  CHECK(bench.end(producer, true).error == ErrorCode::none);
}
