// Shards made from the view on disk: as from the whole log, also when the two part ways.
#include "broker/coord/view.h"

#include "broker/coord/counting_test.h"
#include "broker/simulated/sim_disk.h"

using namespace ordeal;
using namespace ordeal::coord::testing;
using coord::Effects;
using coord::Now;
using coord::Token;

namespace {

struct Loaded {
  std::string from;
  std::int64_t records = 0;
  bool operator==(const Loaded&) const = default;
};

struct Viewed : Counting {
  explicit Viewed(Views& views, ClusterOptions options = {}) : Counting(std::move(options), &views) {}
  // How the shard that leads now came to be.
  Loaded last_loaded() {
    Loaded last;
    for (const auto& event : world.trace().events()) {
      if (event.kind == "coord.loaded") last = {std::string(*event.text("from")), *event.number("records")};
    }
    return last;
  }
  void lead(NodeId id) {
    controller.move_leader(kAt.topic, 0, id);
    REQUIRE(run_until([&] { return active(id); }));
  }
};

}  // namespace

TEST_CASE("a broker that starts on its own makes the shard from its view, and replays what came after") {
  Views views;
  Viewed counting(views);
  counting.stop(2);
  counting.stop(3);
  for (int i = 1; i <= 40; ++i) counting.add(1, i);
  counting.run_for(3s);  // the leader's view follows
  counting.add(1, 1);
  counting.add(1, 1);
  counting.kill(1);
  counting.start(1);
  REQUIRE(counting.run_until([&] { return counting.active(1); }));
  CHECK(counting.last_loaded() == Loaded{"view", 2});
  CHECK(counting.read(1) == 822);
  CHECK(counting.differences(1).empty());
}

TEST_CASE("a follower's view has what is committed; open transactions are in it, and end after it") {
  Views views;
  Viewed counting(views);
  counting.finished(counting.begin(1, [](coord::Shard&, Token token, const Now&) { return adding(token, 10, 0, 7); }));
  counting.finished(counting.begin(1, [](coord::Shard&, Token token, const Now&) { return adding(token, 100, 0, 8); }));
  counting.add(1, 1);
  counting.run_for(3s);
  counting.kill(2);
  counting.start(2);
  REQUIRE(counting.run_until([&] { return counting.settled(kAt); }));
  counting.run_for(1s);
  counting.lead(2);
  CHECK(counting.last_loaded() == Loaded{"standby", 0});
  CHECK(mark_counts()["coord.made_from_view"] > 0);
  const auto marked = counting.begin_marker(2, {7, 0, true});
  REQUIRE(counting.run_until([&] { return *marked == ErrorCode::none; }));
  CHECK(counting.read(2) == 11);
  CHECK(counting.differences(2).empty());
}

TEST_CASE("a view that an unclean leader left behind is thrown away") {
  Views views;
  Viewed counting(views);
  counting.add(1, 5);
  REQUIRE(counting.run_until([&] { return counting.settled(kAt); }));
  counting.cut(1, 3);
  counting.cut(2, 3);
  CHECK(counting.finished(counting.begin_add(1, 100, 20s)).value() == 105);  // once the third has left the ISR
  counting.run_for(3s);  // it is in the second node's view
  counting.kill(2, false);
  counting.kill(1, false);
  counting.controller.set_isr(kAt.topic, 0, {3}, 3);
  REQUIRE(counting.run_until([&] { return counting.active(3); }));
  CHECK(counting.add(3, 1) == 6);
  counting.heal(2, 3);
  const std::uint64_t before = mark_counts()["coord.view_does_not_fit"];
  counting.start(2);
  REQUIRE(counting.run_until([&] { return counting.isr(kAt) == std::vector<NodeId>{2, 3}; }));
  counting.run_for(3s);
  CHECK(mark_counts()["coord.view_does_not_fit"] > before);
  counting.lead(2);
  CHECK(counting.read(2) == 6);
  CHECK(counting.differences(2).empty());
}

TEST_CASE("a damaged store of views is begun anew") {
  sim::Digest digest;
  Random random(1);
  sim::SimLoop loop({}, digest);
  sim::SimDisk device(loop, 1, random.fork("disk"));
  sim::DiskHandle disk(device);
  const kv::KvFactory open = kv::pinned_rocks_factory(disk);
  const std::string path = "/data/views";
  {
    auto store = coord::open_view_store(open, disk, path);
    REQUIRE(store.has_value());
    kv::WriteBatch batch;
    batch.put("key", "value");
    REQUIRE((*store)->write(batch, kv::Sync::yes));
  }
  CHECK(coord::open_view_store(open, disk, path).value()->get("key").value() == "value");
  for (const auto& entry : disk.list(path).value()) {
    if (!entry.name.starts_with("MANIFEST")) continue;
    auto file = disk.open(path + "/" + entry.name, env::OpenMode::read_write);
    REQUIRE(file.has_value());
    REQUIRE((*file)->write_at(0, ByteView(Bytes(64, 0x55))));
  }
  auto store = coord::open_view_store(open, disk, path);
  REQUIRE(store.has_value());
  CHECK_FALSE((*store)->get("key").value().has_value());
}
