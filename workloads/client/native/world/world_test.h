// Whole simulated brokers and native clients on hosts of their own, for tests.
#pragma once

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "broker/env/sync.h"
#include "simulator/trial/sim_cluster.h"
#include "workloads/client/native/subscriber.h"
#include "workloads/client/native/transactions.h"

namespace ordeal::client::testing {

class Member;

class World {
 public:
  explicit World(std::uint64_t seed = 1) : cluster(cluster_options(seed)) {
    cluster.start_all();
    REQUIRE(cluster.wait_ready());
    admin_env_ = &add_host();
    admin_ = std::make_unique<NativeCluster>(*admin_env_, client_options());
  }
  ~World() { cluster.world().drop_clients(); }

  env::Env& add_host() { return cluster.world().add_client(sim::client_host(++hosts_)); }
  std::string last_host() const { return sim::client_host(hosts_); }
  ClusterOptions client_options() const {
    ClusterOptions options;
    options.bootstrap = cluster.bootstrap();
    options.request_timeout = 3s;
    return options;
  }
  Instant in(Duration duration) { return cluster.world().now() + duration; }
  bool until(const std::function<bool()>& done, Duration bound) { return cluster.wait_until(done, bound); }
  void finish(env::Task<> task, Duration bound = 60s) {
    REQUIRE(cluster.finish(*admin_env_, std::move(task), "test", bound));
  }
  void finish_at(env::Env& where, env::Task<> task, Duration bound = 60s) {
    REQUIRE(cluster.finish(where, std::move(task), "test", bound));
  }

  void topic(const std::string& name, std::int32_t partitions) { finish(create(this, name, partitions)); }
  // `count` records with values of their own, dealt over the partitions, all acknowledged.
  void produce(const std::string& topic, std::int32_t partitions, int count) {
    finish(produce_all(this, topic, partitions, count));
  }
  // Of a group (type 0) or a transactional id (type 1).
  NodeId coordinator(const std::string& key, std::int8_t type = 0) {
    NodeId node = kNoNode;
    finish(find(this, key, type, &node));
    return node;
  }
  void cut_off(const std::string& host) {
    for (NodeId node = 1; node <= cluster.options().nodes; ++node) cluster.cut(host, sim::node_host(node));
  }
  void rejoin(const std::string& host) {
    for (NodeId node = 1; node <= cluster.options().nodes; ++node) cluster.heal(host, sim::node_host(node));
  }
  std::size_t distinct(std::vector<const Member*> members) const;
  std::size_t read_twice(std::vector<const Member*> members) const;

  sim::SimCluster cluster;

 private:
  static sim::ClusterOptions cluster_options(std::uint64_t seed) {
    sim::ClusterOptions options;
    options.seed = seed;
    options.config = {{"offsets.topic.num.partitions", "4"},
                      {"transaction.state.log.num.partitions", "4"},
                      {"group.initial.rebalance.delay.ms", "100"}};
    return options;
  }
  static env::Task<> create(World* self, std::string name, std::int32_t partitions) {
    TopicToCreate wanted;
    wanted.name = std::move(name);
    wanted.partitions = partitions;
    wanted.replication = 3;
    std::vector<TopicToCreate> topics{wanted};
    Status created = co_await self->admin_->create_topics(std::move(topics), self->in(30s));
    REQUIRE_MESSAGE(created.has_value(), created.error().text);
  }
  static env::Task<> produce_all(World* self, std::string topic, std::int32_t partitions, int count) {
    int acknowledged = 0;
    NativeProducer producer(*self->admin_, ProducerOptions{}, [&acknowledged](const Delivery& delivery) {
      CHECK_MESSAGE(delivery.error.empty(), delivery.error);
      ++acknowledged;
    });
    for (int i = 0; i < count; ++i) {
      const std::string value = fmt::format("v{}", self->next_value_++);
      const bool queued = producer.send({topic, i % partitions}, std::nullopt, as_bytes(value), 0);
      REQUIRE(queued);
    }
    co_await producer.close(self->in(20s));
    CHECK(acknowledged == count);
  }
  static env::Task<> find(World* self, std::string key, std::int8_t type, NodeId* node) {
    wire::FindCoordinatorRequest request;
    request.key = std::move(key);
    request.key_type = type;
    auto reply = co_await self->admin_->call_any(std::move(request), self->in(5s), 3);
    REQUIRE(reply.has_value());
    *node = reply->node_id;
  }

  int hosts_ = 0;
  env::Env* admin_env_ = nullptr;
  std::unique_ptr<NativeCluster> admin_;
  int next_value_ = 0;
};

// The values of a chunk that a reader may see, in order.
inline std::vector<std::string> values_of(const Fetched& chunk) {
  std::vector<std::string> values;
  const auto batches = unpack(chunk);
  REQUIRE(batches.has_value());
  for (const UnpackedBatch& batch : *batches) {
    if (batch.view.is_control() || batch.aborted) continue;
    auto reader = wire::RecordReader::open(batch.view);
    REQUIRE(reader.has_value());
    wire::Record record;
    while (true) {
      const auto more = reader->next(record);
      REQUIRE(more.has_value());
      if (!*more) break;
      if (record.offset >= chunk.from) values.emplace_back(as_text(record.value.value_or(ByteView{})));
    }
  }
  return values;
}

// A member of a group on a host of its own, polling all the time and committing what it has read.
class Member {
 public:
  Member(World& world, const std::string& group) : Member(world, options(group)) {}
  Member(World& world, SubscriberOptions given)
      : env(world.add_host()),
        host(world.last_host()),
        cluster(env, world.client_options()),
        subscriber(cluster, std::move(given), nullptr, [this](const GroupEvent& event) { events.push_back(event); }),
        gate_(env.scheduler) {
    gate_.spawn(run(this), "member");
  }

  static SubscriberOptions options(const std::string& group) {
    SubscriberOptions options;
    options.group.group_id = group;
    options.group.topics = {"t"};
    options.group.session_timeout = 6s;
    options.group.heartbeat_interval = 1s;
    options.group.max_poll_interval = 10s;
    return options;
  }
  std::size_t owned() { return subscriber.group().owned().size(); }
  std::size_t read() const { return values.size(); }
  std::int64_t count(GroupEvent::Kind kind) const { return std::ranges::count(events, kind, &GroupEvent::kind); }

  static env::Task<> leave(Member* self) {
    co_await self->gate_.close();
    co_await self->subscriber.close(self->env.scheduler.now() + 5s);
    self->cluster.close();
  }
  static env::Task<> commit_as(Member* self, GroupIdentity who, Offsets offsets, CommitReport* out) {
    const Instant deadline = self->env.scheduler.now() + 10s;
    *out = co_await self->subscriber.group().commit_as(std::move(who), std::move(offsets), deadline);
  }

  env::Env& env;
  std::string host;
  NativeCluster cluster;
  std::vector<GroupEvent> events;
  std::vector<std::string> values;
  NativeSubscriber subscriber;

 private:
  static env::Task<> run(Member* self) {
    while (!self->gate_.closing()) {
      GroupPolled polled = co_await self->subscriber.poll(self->env.scheduler.now() + 200ms);
      for (const Fetched& chunk : polled.chunks) {
        for (std::string& value : values_of(chunk)) self->values.push_back(std::move(value));
      }
      if (polled.chunks.empty()) continue;
      CommitReport report = co_await self->subscriber.commit_positions(self->env.scheduler.now() + 3s);
      (void)report;  // what could not be committed is read again by whoever comes next: the tests count that
    }
  }

  env::Gate gate_;
};

inline std::size_t World::distinct(std::vector<const Member*> members) const {
  std::set<std::string> all;
  for (const Member* member : members) all.insert(member->values.begin(), member->values.end());
  return all.size();
}
inline std::size_t World::read_twice(std::vector<const Member*> members) const {
  std::size_t reads = 0;
  for (const Member* member : members) reads += member->values.size();
  return reads - distinct(members);
}

}  // namespace ordeal::client::testing
