// Transactions in a log: what is stable, what was aborted, who may begin and end one, and that a crash forgets nothing.
#include <doctest/doctest.h>

#include "broker/log/test_log.h"

namespace ordeal::log {
namespace {

using wire::ControlType;
using wire::ErrorCode;

struct TxnLog : TestLog {
  using TestLog::TestLog;

  Offset write(ProducerId producer, std::int32_t sequence, ProducerEpoch epoch = 0) {
    BatchSpec spec;
    spec.producer = producer;
    spec.epoch = epoch;
    spec.sequence = sequence;
    spec.transactional = true;
    return append(spec).base_offset;
  }
  PartitionLog::AppendResult mark(ProducerId producer, ControlType type, ProducerEpoch epoch = 0,
                                  std::int32_t coordinator = 1, std::int8_t version = 1) {
    const Bytes batch = wire::build_control_batch(type, producer, epoch, coordinator, kTestNow);
    AppendProof proof;
    proof.transaction_version = version;
    return log->append_as_leader(batch, 1, kTestNow, AppendOrigin::coordinator, proof);
  }
  ErrorCode mark_error(ProducerId producer, ControlType type, ProducerEpoch epoch, std::int32_t coordinator,
                       std::int8_t version = 1) {
    const Offset end = log->log_end();
    const auto marked = mark(producer, type, epoch, coordinator, version);
    CHECK(log->log_end() == end + (marked ? 1 : 0));
    return marked ? ErrorCode::none : marked.error().code;
  }
  PartitionLog::AppendResult verified(ProducerId producer, std::int32_t sequence, VerificationGuard guard,
                                      ProducerEpoch epoch = 0) {
    BatchSpec spec;
    spec.producer = producer;
    spec.epoch = epoch;
    spec.sequence = sequence;
    spec.transactional = true;
    AppendProof proof;
    proof.guard = guard;
    return log->append_as_leader(make_batch(spec), 1, kTestNow, AppendOrigin::client, proof);
  }
  std::optional<VerificationGuard> begin(ProducerId producer, ProducerEpoch epoch = 0, std::int32_t sequence = 0,
                                         bool bump = false) {
    return log->begin_verification(producer, epoch, sequence, bump, kTestNow);
  }
};

LogConfig verifying() {
  LogConfig config;
  config.verify_transactions = true;
  return config;
}

TEST_CASE("the rows of aborted transactions have Kafka's bytes") {
  TxnIndex index;
  index.append({7, 100, 103, 102});
  index.append({8, 101, 110, 111});
  index.append({9, 1, 110, 111});  // does not rise
  const Bytes file = index.encode();
  REQUIRE(file.size() == 2 * 34);
  const std::uint8_t golden[34] = {0,   0, 0, 0, 0, 0, 0, 0, 0,   7, 0, 0, 0, 0, 0, 0, 0,
                                   100, 0, 0, 0, 0, 0, 0, 0, 103, 0, 0, 0, 0, 0, 0, 0, 102};
  CHECK(std::equal(std::begin(golden) + 2, std::end(golden), file.begin() + 2));
  CHECK(load_be<std::int16_t>(file.data()) < 0);  // a checksum; Kafka takes every version up to 0
  const auto plain = TxnIndex::decode(ByteView(golden, 34));
  REQUIRE(plain);
  CHECK(plain->rows() == std::vector{index.rows().front()});
  const auto loaded = TxnIndex::decode(file);
  REQUIRE(loaded);
  CHECK(loaded->rows() == index.rows());
  CHECK(index.encode(1).size() == 34);
  CHECK_FALSE(TxnIndex::decode(ByteView(file).first(67)));
  Bytes bad = file;
  bad[1] = 1;  // version
  CHECK_FALSE(TxnIndex::decode(bad));
  bad = file;
  std::copy_n(file.begin(), 34, bad.begin() + 34);
  CHECK_FALSE(TxnIndex::decode(bad));
}

TEST_CASE("the stable offset stands at the earliest open transaction, and at finished ones until their markers count") {
  TxnLog t;
  t.append({});  // 0
  CHECK(t.log->last_stable(1) == 1);
  t.write(1, 0);  // 1
  t.write(2, 0);  // 2
  t.append({});   // 3
  CHECK(t.log->last_stable(4) == 1);
  CHECK(t.log->last_stable(1) == 1);
  CHECK(t.log->last_stable(0) == 0);
  REQUIRE(t.mark(1, ControlType::commit));  // 4
  CHECK(t.log->last_stable(4) == 1);        // the marker may still be lost
  CHECK(t.log->last_stable(5) == 2);
  t.log->on_high_watermark(5);
  REQUIRE(t.mark(2, ControlType::abort));  // 5
  CHECK(t.log->last_stable(5) == 2);
  CHECK(t.log->last_stable(6) == 6);
  REQUIRE(t.log->advance_log_start(5, 6));
  CHECK(t.log->last_stable(5) == 5);
}

TEST_CASE("what had ended before a restart is not stable until its marker is committed") {
  TxnLog t;
  t.append({});                             // 0
  t.write(1, 0);                            // 1
  t.write(2, 0);                            // 2
  REQUIRE(t.mark(2, ControlType::abort));   // 3
  REQUIRE(t.mark(1, ControlType::commit));  // 4
  REQUIRE(t.mark(3, ControlType::abort));   // 5, of one that has written nothing
  REQUIRE(t.log->close_clean());            // with a snapshot of all of it
  t.open({true, 6, 0});
  CHECK(t.log->last_stable(3) == 1);
  CHECK(t.log->last_stable(4) == 1);
  CHECK(t.log->last_stable(5) == 5);
  t.log->on_high_watermark(6);
  CHECK(t.log->last_stable(6) == 6);
}

TEST_CASE("aborted transactions are listed by first offset, if they overlap the range") {
  TxnLog t(small_segments());
  t.write(1, 0);  // 0
  t.write(2, 0);  // 1
  for (int i = 0; i < 6; ++i) t.append({});
  REQUIRE(t.mark(2, ControlType::abort));  // 8
  REQUIRE(t.mark(3, ControlType::abort));  // 9: nothing to abort
  for (int i = 0; i < 6; ++i) t.append({});
  REQUIRE(t.mark(1, ControlType::abort));  // 16
  t.write(4, 0);                           // 17
  REQUIRE(t.mark(4, ControlType::commit));
  CHECK(t.log->segment_count() > 2);
  const AbortedTxn first{1, 0, 16, 17};
  const AbortedTxn second{2, 1, 8, 0};
  CHECK(t.log->aborted_between(0, 19) == std::vector{first, second});
  CHECK(t.log->aborted_between(9, 19) == std::vector{first});
  CHECK(t.log->aborted_between(0, 1) == std::vector{first});
  CHECK(t.log->aborted_between(8, 9) == std::vector{first, second});
  CHECK(t.log->aborted_between(17, 19).empty());
}

TEST_CASE("rows come back after a clean stop, a kill, a power cut, and from batches where the file is damaged") {
  for (int how = 0; how < 5; ++how) {
    TxnLog t(small_segments());
    t.write(1, 0);
    for (int i = 0; i < 8; ++i) t.append({});
    REQUIRE(t.mark(1, ControlType::abort));  // 9
    for (int i = 0; i < 8; ++i) t.append({});
    t.write(1, 1);                           // 18
    REQUIRE(t.mark(1, ControlType::abort));  // 19
    t.write(2, 0);                           // 20
    REQUIRE(t.log->flush());
    const std::vector<AbortedTxn> expected{{1, 0, 9, 10}, {1, 18, 19, 20}};
    REQUIRE(t.log->aborted_between(0, 21) == expected);
    const Offset point = t.log->flushed_end();
    if (how == 0 || how == 4) REQUIRE(t.log->close_clean());
    if (how == 4) {
      for (const std::string& path : t.disk->files()) {
        if (path.ends_with(".txnindex")) t.disk->content(path)->resize(33);
      }
    }
    if (how == 0 || how == 4) t.open({true, point, 0});
    if (how == 1) t.crash_and_open(false);
    if (how == 2) t.crash_and_open(true);
    if (how == 3) t.crash_and_open(true, nullptr, point);
    INFO("way ", how);
    CHECK(t.log->aborted_between(0, 21) == expected);
    CHECK(t.log->last_stable(21) == 20);
    // What was made again is durable again.
    REQUIRE(t.log->close_clean());
    t.open({true, 21, 0});
    CHECK(t.log->recovery().indexes_rebuilt == 0);
    CHECK(t.log->aborted_between(0, 21) == expected);
  }
}

TEST_CASE("truncation takes the rows of markers that are cut, and opens their transactions again") {
  TxnLog t(small_segments());
  t.write(1, 0);                           // 0
  REQUIRE(t.mark(1, ControlType::abort));  // 1
  t.write(1, 1);                           // 2
  REQUIRE(t.mark(1, ControlType::abort));  // 3
  REQUIRE(t.log->flush());
  REQUIRE(t.log->truncate_to(3, kTestNow));
  CHECK(t.log->aborted_between(0, 3) == std::vector<AbortedTxn>{{1, 0, 1, 2}});
  CHECK(t.log->last_stable(3) == 2);
  REQUIRE(t.mark(1, ControlType::commit));  // 3 again
  CHECK(t.log->aborted_between(0, 4) == std::vector<AbortedTxn>{{1, 0, 1, 2}});
  REQUIRE(t.log->close_clean());
  t.open({true, 4, 0});
  CHECK(t.log->aborted_between(0, 4) == std::vector<AbortedTxn>{{1, 0, 1, 2}});
  REQUIRE(t.log->truncate_fully_and_start_at(10, kTestNow));
  CHECK(t.log->aborted_between(10, 10).empty());
  CHECK(t.log->last_stable(10) == 10);
}

TEST_CASE("rows go with their segments") {
  TxnLog t(small_segments());
  t.write(1, 0);
  REQUIRE(t.mark(1, ControlType::abort));
  for (int i = 0; i < 10; ++i) t.append({});
  REQUIRE(t.log->flush());
  CHECK(t.disk->exists(path_for_test(0, ".txnindex")));
  REQUIRE(t.log->advance_log_start(10, 12));
  CHECK_FALSE(t.disk->exists(path_for_test(0, ".txnindex")));
  CHECK(t.log->aborted_between(10, 12).empty());
}

TEST_CASE("markers: an older epoch or coordinator is refused, version 2 wants an epoch above the data's") {
  TxnLog t;
  t.write(1, 0, 3);
  CHECK(t.mark_error(1, ControlType::commit, 2, 5) == ErrorCode::invalid_producer_epoch);
  CHECK(t.mark_error(1, ControlType::commit, 3, 5, 2) == ErrorCode::invalid_producer_epoch);
  CHECK(t.mark_error(1, ControlType::commit, 4, 5, 2) == ErrorCode::none);
  CHECK(t.mark_error(1, ControlType::commit, 4, 5, 2) == ErrorCode::none);  // again, and nothing is open
  CHECK(t.mark_error(1, ControlType::commit, 4, 4, 2) == ErrorCode::transaction_coordinator_fenced);
  t.write(1, 0, 4);
  CHECK(t.mark_error(1, ControlType::abort, 4, 5, 2) == ErrorCode::invalid_producer_epoch);  // late: not this one's
  CHECK(t.log->producers().first_open_txn().has_value());
  CHECK(t.mark_error(1, ControlType::abort, 4, 5, 1) == ErrorCode::none);  // version 1 ends them in the same epoch
  CHECK(t.mark_error(2, ControlType::abort, 0, 1) == ErrorCode::none);     // of a producer that is not known
  CHECK(t.mark_error(2, ControlType::abort, 0, 0) == ErrorCode::transaction_coordinator_fenced);
}

TEST_CASE("the coordinator epoch never falls, also by what a follower copies, and markers keep the producer known") {
  ProducerState state;
  const auto marker = [](std::int32_t coordinator) {
    return wire::build_control_batch(ControlType::abort, 1, 0, coordinator, 1000);
  };
  const Bytes seven = marker(7);
  const Bytes five = marker(5);
  state.update(*wire::BatchView::parse(seven), 0, 1000);
  state.update(*wire::BatchView::parse(five), 1, 5000);
  CHECK(state.find(1)->coordinator_epoch == 7);
  state.expire(5500, 1000);
  CHECK(state.find(1) != nullptr);
  state.expire(6000, 1000);
  CHECK(state.find(1) == nullptr);
}

TEST_CASE("a snapshot carries open transactions and the coordinator epoch") {
  TxnLog t(small_segments());
  t.write(1, 0);
  REQUIRE(t.mark(2, ControlType::abort, 0, 9));
  REQUIRE(t.log->close_clean());
  t.open({true, 2, 0});
  CHECK(t.log->last_stable(2) == 0);
  CHECK(t.mark_error(2, ControlType::abort, 0, 8) == ErrorCode::transaction_coordinator_fenced);
  CHECK(t.append_error({.producer = 1, .epoch = 0, .sequence = 1}).code == ErrorCode::invalid_txn_state);
}

TEST_CASE("a transaction begins with a guard only; inside it none is asked for") {
  TxnLog t(verifying());
  CHECK(t.append_error({.producer = 1, .epoch = 0, .sequence = 0, .transactional = true}).code ==
        ErrorCode::invalid_txn_state);
  const auto guard = t.begin(1);
  REQUIRE(guard);
  CHECK(t.verified(2, 0, *guard).error().code == ErrorCode::invalid_txn_state);
  CHECK(t.verified(1, 0, *guard));
  CHECK_FALSE(t.begin(1).has_value());
  CHECK(t.write(1, 1) == 1);
  CHECK(t.verified(1, 2, *guard));  // it waited for its answer while the transaction began
  REQUIRE(t.mark(1, ControlType::commit));
  CHECK(t.append_error({.producer = 1, .epoch = 0, .sequence = 3, .transactional = true}).code ==
        ErrorCode::invalid_txn_state);
  CHECK_FALSE(t.append({.producer = 5, .epoch = 0, .sequence = 0}).duplicate);  // idempotent only
}

TEST_CASE("where nothing is verified, who adds partitions by asking still asks") {
  TxnLog t;
  CHECK_FALSE(t.begin(1).has_value());
  const auto guard = t.begin(1, 0, 0, true);
  REQUIRE(guard);
  CHECK(t.verified(1, 0, *guard));
  CHECK_FALSE(t.begin(1, 0, 1, true).has_value());  // it is in the transaction by now
}

TEST_CASE("a marker between the answer and the append voids the guard, also in the next transaction") {
  TxnLog t(verifying());
  const auto first = t.begin(1);
  REQUIRE(first);
  REQUIRE(t.mark(1, ControlType::abort));
  CHECK(t.verified(1, 0, *first).error().code == ErrorCode::invalid_txn_state);
  const auto second = t.begin(1);
  REQUIRE(second);
  CHECK(t.verified(1, 0, *second));
  CHECK(t.verified(1, 1, *first).error().code == ErrorCode::invalid_txn_state);
  // A newer epoch voids the guards of the older one, a truncation all of them.
  const auto third = t.begin(2, 3);
  const auto fourth = t.begin(2, 4);
  REQUIRE((third && fourth));
  CHECK(t.verified(2, 0, *third, 3).error().code == ErrorCode::invalid_txn_state);
  CHECK(t.verified(2, 0, *t.begin(2, 3), 3).error().code == ErrorCode::invalid_txn_state);
  REQUIRE(t.log->truncate_to(0, kTestNow));
  CHECK(t.verified(2, 0, *fourth, 4).error().code == ErrorCode::invalid_txn_state);
}

TEST_CASE("a marker of transaction version 2 voids only the guards of earlier epochs") {
  const auto is_appended_after = [](std::int8_t version) {
    TxnLog t(verifying());
    REQUIRE(t.verified(1, 0, t.begin(1, 0, 0, true).value()));
    const VerificationGuard of_next_transaction = t.begin(1, 1, 0, true).value();
    REQUIRE(t.mark(1, ControlType::commit, 1, 1, version));
    return t.verified(1, 0, of_next_transaction, 1).has_value();
  };
  CHECK(is_appended_after(2));
  CHECK_FALSE(is_appended_after(1));

  // The log rejects an earlier epoch anyway, so only the guards themselves show that bound.
  Verifications guards;
  const VerificationGuard guard = guards.begin(1, 1, 0, true, kTestNow);
  guards.end_before(1, 1);
  CHECK(guards.holds(1, 1, guard));
  guards.end_before(1, 2);
  CHECK_FALSE(guards.holds(1, 1, guard));
}

TEST_CASE("while an earlier batch waits for its verification, a later one is not let in before it") {
  TxnLog t(verifying());
  t.append({});
  REQUIRE(t.log->flush());
  REQUIRE(t.log->advance_log_start(1, 1));  // the log is not whole: producers may have been forgotten
  const auto early = t.begin(1, 0, 5);
  const auto late = t.begin(1, 0, 6);
  REQUIRE((early && late));
  CHECK(t.verified(1, 6, *late).error().code == ErrorCode::out_of_order_sequence_number);
  CHECK(t.verified(1, 5, *early));
  CHECK(t.verified(1, 6, *late));
  const auto bumping = t.begin(2, 0, 4, true);
  REQUIRE(bumping);
  CHECK(t.verified(2, 4, *bumping).error().code == ErrorCode::out_of_order_sequence_number);
}

TEST_CASE("a coordinator's own batches need no guard, but an old epoch is refused") {
  TxnLog t(verifying());
  const auto own = [&](ProducerEpoch epoch) {
    const Bytes batch = make_batch({.producer = 1, .epoch = epoch, .transactional = true});
    return t.log->append_as_leader(batch, 1, kTestNow, AppendOrigin::coordinator);
  };
  CHECK(own(2));
  CHECK(t.log->producers().first_open_txn() == 0);
  CHECK(own(1).error().code == ErrorCode::invalid_producer_epoch);
  REQUIRE(t.mark(1, ControlType::commit, 2));
  CHECK(t.log->last_stable(2) == 2);
}

}  // namespace
}  // namespace ordeal::log
