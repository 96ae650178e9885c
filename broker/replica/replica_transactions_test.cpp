// What readers of committed records see of three brokers: nothing unstable, every abort named, also right after a
// fail-over; and records that are deleted on request.
#include "broker/replica/replica_cluster_test.h"

using namespace ordeal;
using namespace ordeal::replica;
using namespace ordeal::replica::testing;
using wire::ErrorCode;

namespace {

template <class Out, class Make>
Out wait_for(Cluster& c, NodeId id, Make make) {
  auto out = std::make_shared<std::optional<Out>>();
  c.world.spawn(c.world.env(id), make(c.node(id).manager(), out), "ask");
  REQUIRE(c.run_until([&] { return out->has_value(); }));
  return **out;
}

AppendResult append(Cluster& c, NodeId id, Bytes batch, AppendOrigin origin, log::AppendProof proof = {}) {
  AppendParams params;
  params.deadline = c.world.env(id).scheduler.now() + 5s;
  params.origin = origin;
  params.requests.push_back({{"t", {}, 0}, Slice::own(std::move(batch)), proof});
  auto shared = std::make_shared<AppendParams>(std::move(params));
  return wait_for<AppendResult>(c, id, [shared](ReplicaManager& manager, auto out) {
    return [](ReplicaManager& to, std::shared_ptr<AppendParams> sent, decltype(out) into) -> env::Task<> {
      AppendParams mine = *sent;
      std::vector<AppendResult> results = co_await to.append(std::move(mine));
      *into = results[0];
    }(manager, shared, out);
  });
}

AppendResult write(Cluster& c, NodeId id, ProducerId producer, std::int32_t sequence, const std::string& value) {
  wire::BatchBuilder builder(
      {.producer_id = producer, .producer_epoch = 0, .base_sequence = sequence, .transactional = true});
  builder.append(c.world.env(id).scheduler.wall_ms(), std::nullopt, as_bytes(value));
  return append(c, id, builder.build(), AppendOrigin::client);
}

AppendResult mark(Cluster& c, NodeId id, ProducerId producer, wire::ControlType type, std::int32_t coordinator = 1) {
  const WallMs now = c.world.env(id).scheduler.wall_ms();
  return append(c, id, wire::build_control_batch(type, producer, 0, coordinator, now), AppendOrigin::coordinator);
}

std::shared_ptr<std::optional<FetchResult>> begin_committed(Cluster& c, NodeId id, Offset from, Duration wait) {
  auto out = std::make_shared<std::optional<FetchResult>>();
  FetchParams params;
  params.max_wait = wait;
  params.isolation = Isolation::read_committed;
  params.partitions.push_back({.at = {"t", {}, 0}, .fetch_offset = from});
  auto task = [](ReplicaManager& manager, FetchParams sent,
                 std::shared_ptr<std::optional<FetchResult>> into) -> env::Task<> {
    std::vector<FetchResult> results = co_await manager.fetch(std::move(sent));
    *into = results[0];
  };
  c.world.spawn(c.world.env(id), task(c.node(id).manager(), std::move(params), out), "fetch");
  return out;
}

FetchResult committed(Cluster& c, NodeId id, Offset from) {
  const auto out = begin_committed(c, id, from, 0ms);
  REQUIRE(c.run_until([&] { return out->has_value(); }));
  return **out;
}

DeleteRecordsResult delete_records(Cluster& c, NodeId id, Offset offset, Duration patience = 5s) {
  const Instant deadline = c.world.env(id).scheduler.now() + patience;
  return wait_for<DeleteRecordsResult>(c, id, [offset, deadline](ReplicaManager& manager, auto out) {
    return [](ReplicaManager& to, Offset upto, Instant until, decltype(out) into) -> env::Task<> {
      std::vector<DeleteRecordsQuery> queries{{{"t", {}, 0}, upto}};
      std::vector<DeleteRecordsResult> results = co_await to.delete_records(std::move(queries), until);
      *into = results[0];
    }(manager, offset, deadline, out);
  });
}

Offset end_of(const FetchResult& result, Offset from) {
  wire::BatchIterator it(result.records.view);
  while (const auto batch = it.next()) from = batch->next_offset();
  return from;
}

}  // namespace

TEST_CASE("read_committed stops before an open transaction, and goes on when its marker is committed") {
  Cluster c({.seed = 51});
  c.start_all();
  c.create_topic("t", {1, 2, 3});
  CHECK(c.produce(1, "plain").error == ErrorCode::none);
  CHECK(write(c, 1, 7, 0, "open").error == ErrorCode::none);
  CHECK(c.produce(1, "behind").error == ErrorCode::none);
  const FetchResult first = committed(c, 1, 0);
  CHECK(first.high_watermark == 3);
  CHECK(first.last_stable_offset == 1);
  CHECK(end_of(first, 0) == 1);
  REQUIRE(first.aborted.has_value());
  CHECK(first.aborted->empty());
  CHECK(end_of(c.fetch(1, 0), 0) == 3);  // the uncommitted reader sees all, and is told of no abort
  CHECK_FALSE(c.fetch(1, 0).aborted.has_value());

  const auto parked = begin_committed(c, 1, 1, 5s);
  c.run_for(100ms);
  CHECK_FALSE(parked->has_value());
  CHECK(mark(c, 1, 7, wire::ControlType::abort).error == ErrorCode::none);
  REQUIRE(c.run_until([&] { return parked->has_value(); }, 1s));
  CHECK(end_of(**parked, 1) == 4);
  REQUIRE((*parked)->aborted.has_value());
  REQUIRE((*parked)->aborted->size() == 1);  // it was not aborted yet when the fetch came
  CHECK((*parked)->aborted->front().producer_id == 7);
  CHECK((*parked)->aborted->front().first_offset == 1);
}

TEST_CASE("a new leader knows from its first answer what is stable and what was aborted") {
  Cluster c({.seed = 52});
  c.start_all();
  c.create_topic("t", {1, 2, 3});
  write(c, 1, 7, 0, "aborted");
  write(c, 1, 8, 0, "open");
  CHECK(mark(c, 1, 7, wire::ControlType::abort).error == ErrorCode::none);
  REQUIRE(c.run_until([&] { return c.settled(); }));
  c.kill(1);
  REQUIRE(c.run_until([&] { return c.status(2).leading && c.status(2).high_watermark == 3; }));
  const FetchResult read = committed(c, 2, 0);
  REQUIRE(read.error == ErrorCode::none);
  CHECK(read.last_stable_offset == 1);
  CHECK(end_of(read, 0) == 1);
  CHECK(read.aborted->size() == 1);
  CHECK(mark(c, 2, 8, wire::ControlType::commit, 0).error == ErrorCode::none);
  CHECK(mark(c, 2, 7, wire::ControlType::commit, 0).error == ErrorCode::transaction_coordinator_fenced);
  CHECK(committed(c, 2, 0).last_stable_offset == 4);
  const std::vector<ProducersAnswer> known = c.node(2).manager().describe_producers({{"t", {}, 0}, {"t", {}, 9}});
  REQUIRE(known.size() == 2);
  CHECK(known[0].producers.size() == 2);
  CHECK(known[0].producers[0].producer_id == 7);
  CHECK(known[0].producers[0].coordinator_epoch == 1);
  CHECK(known[0].producers[1].txn_start_offset == kNoOffset);
  CHECK(known[1].error == ErrorCode::unknown_topic_or_partition);
  REQUIRE(c.run_until([&] { return c.node(3).manager().describe_producers({{"t", {}, 0}})[0].producers.size() == 2; }));
  CHECK(c.node(3).manager().describe_producers({{"t", {}, 0}})[0].error == ErrorCode::none);  // a follower
}

TEST_CASE("every replica compacts its own log, and one that was away catches up across the gaps") {
  Cluster c({.seed = 54});
  c.start_all();
  c.controller.create_topic("t", {1, 2, 3}, 1, c.world.now(),
                            {{"cleanup.policy", "compact"}, {"segment.bytes", "500"}});
  REQUIRE(c.run_until([&] { return c.status(1).leading; }));
  std::map<std::string, std::string> newest;
  const auto put = [&](int from, int to) {
    for (int i = from; i < to; ++i) {
      const std::string key = fmt::format("k{}", i % 3);
      newest[key] = fmt::format("{}={}", key, i);
      wire::BatchBuilder builder;
      builder.append(c.world.env(1).scheduler.wall_ms(), as_bytes(key), as_bytes(newest[key]));
      CHECK(append(c, 1, builder.build(), AppendOrigin::client).error == ErrorCode::none);
    }
  };
  const auto kept = [&](NodeId id) {
    std::map<std::string, std::string> found;
    for (const std::string& value : c.values(id)) found[value.substr(0, 2)] = value;
    return found;
  };
  put(0, 60);
  REQUIRE(c.run_until([&] { return c.settled(); }));
  const std::int64_t before = c.status(2).log_bytes;
  c.run_for(40s);
  for (const NodeId id : {1, 2, 3}) {
    CHECK(c.status(id).log_bytes < before / 2);
    CHECK(kept(id) == newest);
  }
  c.kill(3);
  put(60, 120);
  c.run_for(40s);
  c.start(3);
  REQUIRE(c.run_until([&] { return c.settled(); }));
  CHECK(c.status(3).log_end == 120);
  for (const NodeId id : {1, 2, 3}) CHECK(kept(id) == newest);
}

TEST_CASE("a transaction replaces no record before its marker is on disk") {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    Cluster c({.seed = seed, .nodes = 1, .fsync = false, .flush_checkpoint = 600s});
    c.start_all();
    c.controller.create_topic("t", {1}, 1, c.world.now(), {{"cleanup.policy", "compact"}, {"segment.bytes", "1000"}});
    REQUIRE(c.run_until([&] { return c.settled(); }));
    const auto put = [&](wire::BatchBuilder builder, std::string_view key, const std::string& value) {
      builder.append(c.world.env(1).scheduler.wall_ms(), as_bytes(key), as_bytes(value));
      REQUIRE(append(c, 1, builder.build(), AppendOrigin::client).error == ErrorCode::none);
    };
    put(wire::BatchBuilder(), "account", "old");
    put(wire::BatchBuilder({.producer_id = 7, .producer_epoch = 0, .base_sequence = 0, .transactional = true}),
        "account", "new");
    put(wire::BatchBuilder(), "opens the next segment", std::string(780, 'x'));
    c.run_for(16s);  // the sealed segment is flushed, and the open transaction delays its compaction
    REQUIRE(mark(c, 1, 7, wire::ControlType::commit).error == ErrorCode::none);
    REQUIRE(c.run_until([&] { return std::ranges::count(c.values(1), "old") == 0; }));
    c.power_cut(1);
    c.start(1);
    REQUIRE(c.run_until([&] { return c.ready(1); }));
    CHECK(c.status(1).log_end == 4);  // without the marker, an abort would leave the key with no value
  }
}

TEST_CASE("records are deleted on every live replica before the answer comes") {
  Cluster c({.seed = 53});
  c.start_all();
  c.create_topic("t", {1, 2, 3});
  for (int i = 0; i < 10; ++i) c.produce(1, fmt::format("v{}", i));
  const DeleteRecordsResult done = delete_records(c, 1, 4);
  CHECK(done.error == ErrorCode::none);
  CHECK(done.low_watermark == 4);
  for (const NodeId id : {1, 2, 3}) CHECK(c.status(id).log_start == 4);
  CHECK(c.fetch(1, 3).error == ErrorCode::offset_out_of_range);
  CHECK(delete_records(c, 1, 11).error == ErrorCode::offset_out_of_range);
  CHECK(delete_records(c, 1, -2).error == ErrorCode::offset_out_of_range);
  CHECK(delete_records(c, 2, 5).error == ErrorCode::not_leader_or_follower);
  CHECK(delete_records(c, 1, 2).low_watermark == 4);  // nothing to do
  c.cut(1, 3);
  const DeleteRecordsResult late = delete_records(c, 1, 6, 300ms);
  CHECK(late.error == ErrorCode::request_timed_out);
  CHECK(late.low_watermark == 4);
  CHECK(c.status(1).log_start == 6);
  c.heal(1, 3);
  const DeleteRecordsResult all = delete_records(c, 1, kNoOffset);
  CHECK(all.error == ErrorCode::none);
  CHECK(all.low_watermark == 10);
  CHECK(c.status(3).log_start == 10);
}

TEST_CASE("a corrupt leader copies its log again although the log start lies inside a batch") {
  Cluster c({.seed = 72});
  c.start_all();
  c.create_topic("t", {1, 2, 3});
  wire::BatchBuilder builder(wire::BatchOptions{});
  for (int i = 0; i < 5; ++i) builder.append(c.world.env(1).scheduler.wall_ms(), std::nullopt, as_bytes("x"));
  REQUIRE(c.append(1, builder.build()).error == ErrorCode::none);
  REQUIRE(delete_records(c, 1, 2).low_watermark == 2);
  REQUIRE(c.world.disk(1).flip_bit(kDataDir + "/t-0/00000000000000000000.log", 70, 3));
  CHECK(c.fetch(1, 2).error == ErrorCode::kafka_storage_error);
  REQUIRE(c.run_until([&] { return c.leader() == 2 && c.isr().size() == 3; }));
  CHECK(c.log_bytes(1) == c.log_bytes(2));
}

TEST_CASE("an acknowledged DeleteRecords survives a power failure of every replica") {
  Cluster c({.seed = 58, .flush_checkpoint = 60s});
  c.start_all();
  c.create_topic("t", {1, 2, 3});
  for (const char* value : {"a", "b", "c"}) REQUIRE(c.produce(1, value).error == ErrorCode::none);
  REQUIRE(delete_records(c, 1, 2).error == ErrorCode::none);
  for (const NodeId id : {1, 2, 3}) c.power_cut(id);
  for (const NodeId id : {1, 2, 3}) {  // one at a time, so that none learns it from another
    c.start(id);
    REQUIRE(c.run_until([&] { return c.ready(id); }));
    CHECK(c.status(id).log_start == 2);
    c.kill(id);
  }
}
