// Transactions on three whole brokers: what readers see, and what becomes of a transaction whose coordinator dies
// between its decision and its markers.
#include <doctest/doctest.h>

#include <set>

#include "broker/coord/placement.h"
#include "simulator/trial/sim_cluster.h"
#include "workloads/client/native/consumer.h"
#include "workloads/client/native/transactions.h"

namespace ordeal::sim {
namespace {

using client::NativeCluster;
using client::NativeConsumer;
using client::NativeTransactions;
using client::TxnReport;

using Values = std::multiset<std::string>;

// One client host with one cluster object; verbs run until they are done.
struct Bank {
  explicit Bank(ClusterOptions options) : cluster(with_quick_aborts(std::move(options))) {
    cluster.start_all();
    REQUIRE(cluster.wait_ready());
    env = &cluster.world().add_client(client_host(1));
    client::ClusterOptions about;
    about.bootstrap = cluster.bootstrap();
    view = std::make_unique<NativeCluster>(*env, about);
    finish(create(this));
  }
  ~Bank() { cluster.world().drop_clients(); }
  static ClusterOptions with_quick_aborts(ClusterOptions options) {
    options.config["transaction.abort.timed.out.transaction.cleanup.interval.ms"] = "500";
    options.config["transaction.state.log.num.partitions"] = "4";
    options.config["offsets.topic.num.partitions"] = "4";
    return options;
  }
  static env::Task<> create(Bank* self) {
    std::vector<client::TopicToCreate> topics(1);
    topics[0] = {"t", 3, 3, {{"min.insync.replicas", "2"}}};
    Status made = co_await self->view->create_topics(std::move(topics), self->in(20s));
    REQUIRE_MESSAGE(made.has_value(), (made ? std::string() : made.error().to_string()));
  }
  Instant in(Duration duration) const { return env->scheduler.now() + duration; }
  void finish(env::Task<> task, Duration bound = 90s) { REQUIRE(cluster.finish(*env, std::move(task), "test", bound)); }

  std::unique_ptr<NativeTransactions> producer(std::string id, std::int16_t version, Duration timeout = 30s) {
    client::TransactionOptions options;
    options.transactional_id = std::move(id);
    options.transaction_timeout = timeout;
    options.version_min = version == 2 ? 2 : options.version_min;  // whether the cluster says so or not
    options.version_max = version;
    return std::make_unique<NativeTransactions>(*view, options, [](const client::Delivery&) {});
  }
  TxnReport init(NativeTransactions& producer) {
    TxnReport report;
    finish([](NativeTransactions* who, Instant deadline, TxnReport* out) -> env::Task<> {
      *out = co_await who->init(deadline);
    }(&producer, in(60s), &report));
    return report;
  }
  // Ends it, and says why that did not go well; empty: it did.
  std::string ending(NativeTransactions& producer, bool commit) {
    const TxnReport report = end(producer, commit);
    return report.ok() ? "" : report.error + " " + report.text;
  }
  TxnReport end(NativeTransactions& producer, bool commit, Duration patience = 60s) {
    TxnReport report;
    finish([](NativeTransactions* who, bool yes, Instant deadline, TxnReport* out) -> env::Task<> {
      if (yes) {
        *out = co_await who->commit(deadline);
      } else {
        *out = co_await who->abort(deadline);
      }
    }(&producer, commit, in(patience), &report));
    return report;
  }
  void begin(NativeTransactions& producer, const std::vector<std::string>& values) {
    REQUIRE(producer.begin().ok());
    int partition = 0;
    for (const std::string& value : values) {
      REQUIRE(producer.send({"t", partition++ % 3}, std::nullopt, as_bytes(value), ++tag));
    }
  }
  bool flushed(NativeTransactions& producer) {
    return cluster.wait_until([&] { return producer.queued() == 0; }, 30s);
  }

  // Everything below what this isolation level may see now, on all partitions.
  Values read(bool committed) {
    Values values;
    finish(read_all(this, committed, &values));
    return values;
  }
  static env::Task<> read_all(Bank* self, bool committed, Values* values) {
    std::map<TopicPartition, Offset> ends;
    for (int p = 0; p < 3; ++p) {
      const TopicPartition at{"t", p};
      Result<client::ListedOffset> end =
          co_await self->view->list_offset(at, wire::kLatestTimestamp, self->in(10s), committed ? 1 : 0);
      while (!end) {
        co_await self->env->scheduler.sleep_for(100ms);
        Status refreshed = co_await self->view->refresh(self->in(5s));
        (void)refreshed;
        end = co_await self->view->list_offset(at, wire::kLatestTimestamp, self->in(10s), committed ? 1 : 0);
      }
      ends[at] = end->offset;
    }
    client::ConsumerOptions options;
    options.read_committed = committed;
    NativeConsumer consumer(*self->view, options);
    for (const auto& [at, end] : ends) consumer.assign(at, 0);
    const auto behind = [&] {
      for (const auto& [at, end] : ends) {
        if (consumer.position(at) < end) return true;
      }
      return false;
    };
    const Instant give_up = self->in(60s);
    while (behind() && self->env->scheduler.now() < give_up) {
      client::Polled polled = co_await consumer.poll(self->in(1s));
      for (const client::Fetched& chunk : polled.chunks) collect(chunk, committed, values);
    }
    CHECK_FALSE(behind());
    co_await consumer.close();
  }
  static void collect(const client::Fetched& chunk, bool committed, Values* values) {
    const auto batches = client::unpack(chunk);
    REQUIRE(batches.has_value());
    for (const client::UnpackedBatch& batch : *batches) {
      if (batch.view.is_control() || (committed && batch.aborted)) continue;
      auto reader = wire::RecordReader::open(batch.view);
      REQUIRE(reader.has_value());
      wire::Record record;
      while (reader->next(record) == true) values->emplace(as_text(*record.value));
    }
  }
  NodeId coordinator(const std::string& id) {
    return cluster.leader({std::string(coord::kTransactionTopic), coord::coordinating_partition(id, 4)});
  }

  SimCluster cluster;
  env::Env* env = nullptr;
  std::unique_ptr<NativeCluster> view;
  std::uint64_t tag = 0;
};

}  // namespace

TEST_CASE("what is committed is read, what is open or aborted is not") {
  for (const std::int16_t version : {1, 2}) {
    CAPTURE(version);
    Bank bank({.seed = 11});
    const auto producer = bank.producer("pay", version);
    REQUIRE(bank.init(*producer).ok());
    bank.begin(*producer, {"a", "b", "c"});
    REQUIRE(bank.flushed(*producer));
    CHECK(bank.read(true).empty());
    CHECK(bank.read(false) == Values{"a", "b", "c"});
    CHECK(bank.ending(*producer, true) == "");
    bank.begin(*producer, {"x", "y", "z"});
    CHECK(bank.ending(*producer, false) == "");
    bank.begin(*producer, {"d"});
    CHECK(bank.ending(*producer, true) == "");
    bank.cluster.run_for(2s);
    CHECK(bank.read(true) == Values{"a", "b", "c", "d"});
    CHECK(bank.cluster.invariants().violations().empty());
  }
}

TEST_CASE("a coordinator that dies between decision and markers is succeeded by one that finishes") {
  for (const bool commit : {true, false}) {
    CAPTURE(commit);
    Bank bank({.seed = 12});
    const auto producer = bank.producer("pay", 1);
    REQUIRE(bank.init(*producer).ok());
    bank.begin(*producer, {"a", "b", "c"});
    REQUIRE(bank.flushed(*producer));
    const NodeId coordinator = bank.coordinator("pay");
    MessageFault lost;
    lost.api = "WriteTxnMarkers";
    lost.action = MessageFault::Action::drop;
    lost.count = 1'000'000;
    lost.name = "markers";
    bank.cluster.world().network().add_message_fault(lost);
    CHECK(bank.ending(*producer, commit) == "");
    bank.cluster.run_for(1s);
    CHECK(bank.read(true).empty());
    bank.cluster.kill(coordinator);
    bank.cluster.world().network().remove_message_fault("markers");
    REQUIRE(bank.cluster.wait_until(
        [&] { return bank.coordinator("pay") > 0 && bank.coordinator("pay") != coordinator; }, 30s));
    bank.cluster.run_for(10s);
    CHECK(bank.read(true) == (commit ? Values{"a", "b", "c"} : Values{}));
    bank.begin(*producer, {"d"});  // and the id goes on
    CHECK(bank.ending(*producer, true) == "");
    bank.cluster.run_for(5s);
    CHECK(bank.read(true).contains("d"));
  }
}

TEST_CASE("a producer that was fenced, or took too long, changes nothing any more") {
  Bank bank({.seed = 13});
  const auto old = bank.producer("pay", 1);
  REQUIRE(bank.init(*old).ok());
  bank.begin(*old, {"old"});
  REQUIRE(bank.flushed(*old));
  const auto next = bank.producer("pay", 1);
  REQUIRE(bank.init(*next).ok());
  CHECK_FALSE(bank.end(*old, true).ok());
  CHECK(old->state() == NativeTransactions::State::dead);
  bank.begin(*next, {"new"});
  CHECK(bank.ending(*next, true) == "");

  const auto slow = bank.producer("slow", 1, 2s);
  REQUIRE(bank.init(*slow).ok());
  bank.begin(*slow, {"late"});
  REQUIRE(bank.flushed(*slow));
  bank.cluster.run_for(6s);
  CHECK_FALSE(bank.end(*slow, true).ok());
  bank.cluster.run_for(2s);
  CHECK(bank.read(true) == Values{"new"});
  CHECK(bank.read(false) == Values{"late", "new", "old"});
}

TEST_CASE("markers reach partitions whose leaders are dying") {
  Bank bank({.seed = 14});
  const auto producer = bank.producer("pay", 1);
  REQUIRE(bank.init(*producer).ok());
  Values kept;
  for (int round = 0; round < 3; ++round) {
    const std::vector<std::string> values{fmt::format("a{}", round), fmt::format("b{}", round),
                                          fmt::format("c{}", round)};
    bank.begin(*producer, values);
    REQUIRE(bank.flushed(*producer));
    const NodeId victim = bank.cluster.leader({"t", round});
    bank.cluster.kill(victim);
    CHECK(bank.ending(*producer, true) == "");
    for (const std::string& value : values) kept.insert(value);
    bank.cluster.start(victim);
    REQUIRE(bank.cluster.wait_ready());
    bank.cluster.run_for(5s);
  }
  CHECK(bank.read(true) == kept);
  CHECK(bank.cluster.invariants().violations().empty());
}

TEST_CASE("rare but legal behaviour, deaths and cuts: every transaction is there whole, or not at all") {
  for (std::uint64_t seed = 21; seed < 27; ++seed) {
    CAPTURE(seed);
    Bank bank({.seed = seed, .buggify = true});
    Random random(seed);
    const auto producer = bank.producer("pay", seed % 2 == 0 ? 1 : 2);
    REQUIRE(bank.init(*producer).ok());
    Values kept;
    for (int round = 0; round < 12; ++round) {
      const std::vector<std::string> values{fmt::format("a{}", round), fmt::format("b{}", round),
                                            fmt::format("c{}", round)};
      bank.begin(*producer, values);
      const auto victim = static_cast<NodeId>(1 + random.below(3));
      const std::uint64_t fault = random.below(4);
      if (fault == 0) bank.cluster.kill(victim);
      if (fault == 1) bank.cluster.isolate(victim);
      const bool commit = random.chance(2, 3);
      std::string error = bank.ending(*producer, commit);
      if (fault == 1) bank.cluster.rejoin(victim);
      if (fault == 0) bank.cluster.start(victim);
      REQUIRE(bank.cluster.wait_ready(60s));
      // Asked again until it is known: after an unanswered commit nothing else may be done.
      for (int more = 0; !error.empty() && producer->state() == NativeTransactions::State::committing && more < 5;
           ++more)
        error = bank.ending(*producer, true);
      CAPTURE(error);
      if (commit && error.empty()) kept.insert(values.begin(), values.end());
      if (!error.empty()) REQUIRE(bank.ending(*producer, false) == "");
    }
    bank.cluster.run_for(15s);
    CHECK(bank.read(true) == kept);
    for (const Violation& violation : bank.cluster.invariants().violations()) {
      FAIL_CHECK(violation.invariant << ": " << violation.text);
    }
    CHECK(bank.cluster.fatals().empty());
  }
}

}  // namespace ordeal::sim
