// A consume-transform-produce pipeline on whole simulated brokers under kills, pauses, cuts and zombies: every input
// has exactly one committed output, and in the end everything is stable.
#include "workloads/client/native/world/world_test.h"

namespace ordeal::client {
namespace {

using testing::values_of;
using testing::World;

constexpr PartitionId kPartitions = 4;
constexpr int kRecords = 2000;

// Reads "in" as a member of a group and writes each value to "out", with its offsets in the transaction.
class Worker {
 public:
  Worker(World& world, int number, std::int16_t version, const mutation::Switches* switches)
      : env(world.add_host()),
        host(world.last_host()),
        cluster(env, with(world.client_options(), switches)),
        id_(fmt::format("worker-{}", number)),
        version_(version),
        random_(env.random.fork(id_)),
        subscriber(cluster, options()),
        gate_(env.scheduler) {
    gate_.spawn(run(this), "worker");
  }
  static env::Task<> stop(Worker* self) {
    co_await self->gate_.close();
    co_await self->subscriber.close(self->in(5s));
    self->cluster.close();
  }

  env::Env& env;
  std::string host;
  NativeCluster cluster;
  int committed = 0;
  int aborted = 0;
  int unknown = 0;
  int replaced = 0;  // producers that were finished
  int crashed = 0;
  int stood_still = 0;

 private:
  using Transactions = std::unique_ptr<NativeTransactions>;

  static ClusterOptions with(ClusterOptions options, const mutation::Switches* switches) {
    options.switches = switches;
    return options;
  }
  static SubscriberOptions options() {
    SubscriberOptions options;
    options.group.group_id = "pipeline";
    options.group.topics = {"in"};
    options.group.session_timeout = 6s;
    options.group.heartbeat_interval = 1s;
    options.group.max_poll_interval = 12s;
    return options;
  }
  Instant in(Duration duration) { return env.scheduler.now() + duration; }

  static env::Task<> run(Worker* self) {
    Transactions producer;
    while (!self->gate_.closing()) {
      if (!producer) {
        TransactionOptions options;
        options.transactional_id = self->id_;
        options.transaction_timeout = 8s;
        options.version_min = options.version_max = self->version_;
        producer = std::make_unique<NativeTransactions>(self->cluster, options, [](const Delivery&) {});
        TxnReport ready = co_await producer->init(self->in(20s));
        if (!ready.ok()) {
          co_await producer->close(self->in(1s));
          producer.reset();
          ++self->replaced;
          continue;
        }
        self->subscriber.rewind();
      }
      GroupPolled polled = co_await self->subscriber.poll(self->in(200ms));
      if (polled.chunks.empty()) continue;
      bool goes_on = co_await process(self, producer.get(), std::move(polled));
      if (goes_on) continue;
      co_await producer->close(self->in(1s));
      producer.reset();
      ++self->replaced;
    }
    if (producer) co_await producer->close(self->in(1s));
  }

  // One transaction; false: this producer is finished.
  static env::Task<bool> process(Worker* self, NativeTransactions* producer, GroupPolled polled) {
    const TxnReport begun = producer->begin();
    REQUIRE_MESSAGE(begun.ok(), begun.error, ": ", begun.text);
    Offsets offsets;
    for (const Fetched& chunk : polled.chunks) {
      for (const std::string& value : values_of(chunk)) {
        const TopicPartition to{"out", chunk.tp.partition};
        producer->send(to, std::nullopt, as_bytes(value), 0);
      }
      offsets[chunk.tp] = {chunk.next, chunk.last_epoch};
    }
    // Now and then it crashes here, or stands still for longer than the transaction and its membership may last.
    if (self->random_.chance(1, 60)) {
      ++self->crashed;
      co_return false;
    }
    if (self->random_.chance(1, 100)) {
      ++self->stood_still;
      co_await self->env.scheduler.sleep_for(std::chrono::milliseconds(self->random_.between(4000, 20000)));
    }
    TxnReport moved = co_await producer->send_offsets(std::move(offsets), polled.who, self->in(10s));
    TxnReport ended;
    if (moved.ok()) {
      ended = co_await producer->commit(self->in(2s));
      for (int i = 0; i < 2 && ended.severity == TxnSeverity::retriable; ++i) {
        ended = co_await producer->commit(self->in(1s));
      }
      if (ended.ok()) {
        ++self->committed;
        co_return true;
      }
      if (ended.outcome == TxnReport::Outcome::unknown) {
        ++self->unknown;
        self->subscriber.rewind();
        co_return false;  // the next producer of this id settles it before the group's offsets are stable
      }
    }
    ++self->aborted;
    ended = co_await producer->abort(self->in(10s));
    self->subscriber.rewind();
    co_return ended.ok();
  }

  std::string id_;
  std::int16_t version_;
  Random random_;

 public:
  NativeSubscriber subscriber;

 private:
  env::Gate gate_;
};

// What has been committed to "out", with how often; `stable`: the last stable offset is the end everywhere.
struct Output {
  std::map<std::string, int> values;
  bool stable = false;
  int distinct() const { return static_cast<int>(values.size()); }
  int twice() const {
    return static_cast<int>(std::ranges::count_if(values, [](const auto& entry) { return entry.second > 1; }));
  }
};

env::Task<> read_output(NativeCluster* cluster, Output* out) {
  ConsumerOptions options;
  NativeConsumer consumer(*cluster, options);
  consumer.tell_empty(true);
  std::set<PartitionId> at_end;
  const Instant deadline = cluster->env().scheduler.now() + 20s;
  for (PartitionId p = 0; p < kPartitions; ++p) consumer.assign({"out", p}, 0);
  while (static_cast<PartitionId>(at_end.size()) < kPartitions && cluster->env().scheduler.now() < deadline) {
    Polled polled = co_await consumer.poll(cluster->env().scheduler.now() + 500ms);
    for (const Fetched& chunk : polled.chunks) {
      for (const std::string& value : values_of(chunk)) ++out->values[value];
      if (chunk.next >= chunk.high_watermark) at_end.insert(chunk.tp.partition);
    }
  }
  out->stable = static_cast<PartitionId>(at_end.size()) == kPartitions;
  co_await consumer.close();
}

// One fault at a time for two to ten seconds, then a quiet while.
void make_trouble(World& world, const std::vector<std::unique_ptr<Worker>>& workers, Duration time) {
  Random random = world.cluster.world().random().fork("trouble");
  const Instant end = world.in(time);
  while (world.cluster.world().now() < end) {
    const auto node = static_cast<NodeId>(random.below(3)) + 1;
    const auto hold = std::chrono::milliseconds(random.between(500, 9000));
    const std::string& host = workers[random.below(workers.size())]->host;
    switch (random.below(5)) {
      case 0:
        world.cluster.kill(node);
        world.cluster.run_for(hold);
        world.cluster.start(node);
        break;
      case 1:
        world.cluster.pause(node);
        world.cluster.run_for(hold);
        world.cluster.resume(node);
        break;
      case 2:
        world.cluster.isolate(node);
        world.cluster.run_for(hold);
        world.cluster.rejoin(node);
        break;
      case 3:
        world.cut_off(host);
        world.cluster.run_for(hold);
        world.rejoin(host);
        break;
      default:
        world.cluster.cut(host, sim::node_host(node));
        world.cluster.run_for(hold);
        world.cluster.heal(host, sim::node_host(node));
        break;
    }
    world.cluster.run_for(std::chrono::milliseconds(random.between(200, 4000)));
  }
}

Output run_pipeline(std::uint64_t seed, Duration time, std::int16_t version, const mutation::Switches* switches = nullptr) {
  CAPTURE(seed);
  CAPTURE(version);
  World world(seed);
  world.topic("in", kPartitions);
  world.topic("out", kPartitions);
  std::vector<std::unique_ptr<Worker>> workers;
  for (int i = 0; i < 3; ++i) workers.push_back(std::make_unique<Worker>(world, i, version, switches));
  env::Env& feeder_env = world.add_host();
  NativeCluster feeder(feeder_env, world.client_options());
  int fed = 0;
  auto feed = [](World* self, NativeCluster* cluster, int* count) -> env::Task<> {
    ProducerOptions options;
    options.delivery_timeout = 300s;
    NativeProducer producer(*cluster, options, [count](const Delivery& d) { *count += d.error.empty() ? 1 : 0; });
    for (int i = 0; i < kRecords; ++i) {
      const std::string value = fmt::format("v{}", i);
      const bool queued = producer.send({"in", i % kPartitions}, std::nullopt, as_bytes(value), 0);
      REQUIRE(queued);
      co_await cluster->env().scheduler.sleep_for(25ms);
    }
    co_await producer.close(self->in(300s));
  };
  world.cluster.world().spawn(feeder_env, feed(&world, &feeder, &fed), "feeder");
  make_trouble(world, workers, time);
  world.cluster.heal_all();
  REQUIRE_MESSAGE(world.cluster.wait_whole(90s), world.cluster.why_not_whole());
  REQUIRE(world.until([&] { return fed == kRecords; }, 120s));

  Output output;
  for (int i = 0; i < 30; ++i) {
    output = {};
    world.finish_at(feeder_env, read_output(&feeder, &output));
    if (output.stable && output.distinct() == kRecords) break;
    world.cluster.run_for(3s);
  }
  int committed = 0, aborted = 0, unknown = 0, replaced = 0, crashed = 0, stood_still = 0;
  for (const auto& worker : workers) {
    committed += worker->committed;
    aborted += worker->aborted;
    unknown += worker->unknown;
    replaced += worker->replaced;
    crashed += worker->crashed;
    stood_still += worker->stood_still;
  }
  MESSAGE("seed ", seed, ": ", committed, " committed, ", aborted, " aborted, ", unknown, " unknown, ", replaced,
          " producers replaced after ", crashed, " crashes and ", stood_still, " standstills; ", output.values.size(),
          " outputs, ", output.twice(), " twice");
  CHECK(output.stable);
  CHECK(world.cluster.fatals().empty());
  for (const auto& violation : world.cluster.invariants().violations()) {
    FAIL_CHECK(violation.invariant << ": " << violation.text);
  }
  for (const auto& worker : workers) world.finish_at(worker->env, Worker::stop(worker.get()));
  feeder.close();
  return output;
}

void expect_exactly_once(std::uint64_t seed, Duration time, std::int16_t version) {
  const Output output = run_pipeline(seed, time, version);
  CAPTURE(seed);
  CHECK(output.distinct() == kRecords);
  CHECK(output.twice() == 0);
}

TEST_CASE("an exactly-once pipeline has each input's output once, whatever dies, sleeps or is cut off") {
  expect_exactly_once(1, 45s, 1);
}

TEST_CASE("a client that does not go back after what it gave up skips inputs, and the same look finds it") {
  mutation::Switches switches;
  switches.turn_on(mutation::Bug::cli_no_rewind_on_abort);
  const Output output = run_pipeline(1, 30s, 2, &switches);
  CHECK(switches.ran(mutation::Bug::cli_no_rewind_on_abort) > 0);
  CHECK(output.distinct() < kRecords);
  CHECK(output.twice() == 0);
}

TEST_CASE("an exactly-once pipeline, many seeds of version 1" * doctest::test_suite("long")) {
  for (std::uint64_t seed = 100; seed < 130; ++seed) expect_exactly_once(seed, 60s, 1);
}
TEST_CASE("an exactly-once pipeline, many seeds of version 2" * doctest::test_suite("long")) {
  for (std::uint64_t seed = 100; seed < 130; ++seed) expect_exactly_once(seed, 60s, 2);
}

}  // namespace
}  // namespace ordeal::client
