#include "simulator/invariants/transactions.h"

#include <doctest/doctest.h>

namespace ordeal::sim {
namespace {

const TopicPartition kAt{"t", 0};
const TopicPartition kOther{"u", 1};
constexpr ProducerId kProducer = 7;

struct Log {
  Log() : breaches(world), transactions(world, promises, breaches) { promises.transaction_version = 2; }

  void data(ProducerEpoch epoch, const TopicPartition& at = kAt) {
    BatchId batch;
    batch.transactional = true;
    add(batch, epoch, at);
  }
  void marker(ProducerEpoch epoch, bool commit, std::int32_t coordinator = 1, const TopicPartition& at = kAt) {
    BatchId batch;
    batch.transactional = batch.control = true;
    batch.commit = commit;
    batch.coordinator_epoch = coordinator;
    add(batch, epoch, at);
  }
  std::string broken() const { return breaches.all().empty() ? "" : breaches.all().front().invariant; }

  World world{WorldOptions{}};
  Breaches breaches;
  WorldPromises promises;
  TransactionInvariants transactions;
  Offset known_from = 0;

 private:
  void add(BatchId batch, ProducerEpoch epoch, const TopicPartition& at) {
    batch.base_offset = batch.last_offset = next_++;
    batch.producer_id = kProducer;
    batch.producer_epoch = epoch;
    batch.max_timestamp = world.highest_wall_ms();
    transactions.committed(at, batch, known_from);
  }
  Offset next_ = 0;
};

TEST_CASE("a leader fences by the epochs of a producer only if it has replicated them") {
  const auto broken = [](Offset known_from, ProducerEpoch epoch, std::int32_t coordinator) {
    Log log;
    log.data(0);
    log.marker(1, true, 5);
    log.data(1);
    log.known_from = known_from;
    log.marker(epoch, true, coordinator);
    return log.broken();
  };
  CHECK(broken(1, 2, 4) == "CoordinatorEpoch");
  CHECK(broken(2, 2, 4).empty());
  CHECK(broken(2, 0, 5) == "ProducerFenced");
  CHECK(broken(3, 0, 5).empty());
}

TEST_CASE("a leader fences by the epochs of a producer until a broker's clock has passed its expiration") {
  const auto broken = [](Duration jump, bool in_transaction, ProducerEpoch epoch, std::int32_t coordinator) {
    Log log;
    log.promises.producer_expiration_ms = 5000;
    log.world.add_node(1, "n1", [](NodeContext&) { return nullptr; });
    log.marker(1, true, 5);
    if (in_transaction) log.data(1);
    log.world.set_wall_offset(1, jump);
    log.world.set_wall_offset(1, 0s);
    log.marker(epoch, true, coordinator);
    return log.broken();
  };
  CHECK(broken(5s, false, 0, 4).empty());
  CHECK(broken(4999ms, false, 1, 4) == "CoordinatorEpoch");
  CHECK(broken(4999ms, false, 0, 5) == "ProducerFenced");
  CHECK(broken(5s, true, 1, 4) == "CoordinatorEpoch");
}

TEST_CASE("transactions that follow each other under rising epochs break nothing") {
  Log log;
  log.data(0);
  log.data(0);
  log.data(0, kOther);
  log.marker(1, true);
  log.marker(1, true, 1, kOther);
  log.data(1);
  log.transactions.stable(kAt, 1, 3, 5, 6);
  log.marker(2, false, 2);
  log.marker(2, false, 2, kOther);  // added, and never written to
  log.transactions.stable(kAt, 1, 3, 8, 8);
  CHECK(log.broken().empty());
}

TEST_CASE("who lost committed records may have lost a marker with them, and the next transaction of its producer is right") {
  Log log;
  log.data(0);
  log.marker(1, true);
  BatchId left;
  left.transactional = true;
  left.producer_id = kProducer;
  left.producer_epoch = 0;
  log.transactions.restarted(kAt, {left});
  log.data(1);
  CHECK(log.broken().empty());
  log.data(2);  // but this one nobody lost
  CHECK(log.broken() == "MarkerMatch");
}

TEST_CASE("a transaction may lack its marker only if its batch was written before the loss") {
  Log log;
  BatchId survivor;
  survivor.base_offset = 0;
  log.transactions.survived_loss(kAt, survivor);
  for (const ProducerEpoch epoch : {0, 1}) log.data(epoch);
  CHECK(log.broken().empty());
  log.data(2);
  CHECK(log.broken() == "MarkerMatch");
}

TEST_CASE("only a later coordinator may contradict a marker, and only one from the epoch whose decisions were lost") {
  const auto broken = [](std::int32_t first, std::int32_t second) {
    Log log;
    log.data(0);
    log.transactions.restarted({"__transaction_state", 3}, {}, 4);
    log.marker(1, true, first);
    log.marker(1, false, second);
    return log.broken();
  };
  CHECK(broken(4, 5).empty());
  CHECK(broken(4, 4) == "OneOutcome");
  CHECK(broken(3, 5) == "OneOutcome");
  CHECK(broken(5, 6) == "OneOutcome");
}

TEST_CASE("what a leader aborts after an unclean election, and what a coordinator decides anew, is no second outcome") {
  const auto aborted_after_commit = [](bool unclean) {
    Log log;
    log.marker(1, true);
    log.data(1);
    if (unclean) log.transactions.recovering(kAt, kNoEpoch);
    log.marker(1, false);
    return log.broken();
  };
  CHECK(aborted_after_commit(true).empty());
  CHECK(aborted_after_commit(false) == "OneOutcome");
  Log log;
  log.data(0);
  log.marker(1, true);
  log.transactions.restarted({"__transaction_state", 3}, {});
  log.marker(1, false, 2, kOther);
  CHECK(log.broken().empty());
}

TEST_CASE("each invariant is named by what breaks it") {
  SUBCASE("a zombie's record") {
    Log log;
    log.marker(3, false);
    log.data(2);
    CHECK(log.broken() == "ProducerFenced");
  }
  SUBCASE("a transaction that nobody ended before the next") {
    Log log;
    log.data(2);
    log.data(3);
    CHECK(log.broken() == "MarkerMatch");
  }
  SUBCASE("a deposed coordinator's marker") {
    Log log;
    log.marker(1, true, 5);
    log.marker(2, true, 4);
    CHECK(log.broken() == "CoordinatorEpoch");
  }
  SUBCASE("half committed, half aborted") {
    Log log;
    log.data(0);
    log.data(0, kOther);
    log.marker(1, true);
    log.marker(1, false, 1, kOther);
    CHECK(log.broken() == "OneOutcome");
  }
  SUBCASE("stable past an open transaction") {
    Log log;
    log.data(0);
    log.transactions.stable(kAt, 1, 0, 1, 1);
    CHECK(log.broken() == "StableBelowOpen");
    Log shortened;
    shortened.data(0);
    shortened.data(0);
    shortened.transactions.stable(kAt, 1, 0, 1, 2, 1);
    CHECK(shortened.broken().empty());
  }
  SUBCASE("stable past the HW, and falling") {
    Log log;
    log.data(0);
    log.marker(1, true);
    log.transactions.stable(kAt, 1, 0, 2, 1);
    CHECK(log.broken() == "StableWithinCommitted");
    Log other;
    other.data(0);
    other.marker(1, true);
    other.transactions.stable(kAt, 1, 0, 2, 2);
    other.transactions.stable(kAt, 1, 0, 1, 2);
    CHECK(other.broken() == "MonotonicStable");
  }
}

}  // namespace
}  // namespace ordeal::sim
