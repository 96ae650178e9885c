// Brokers that answer as a test says, in a simulated world, and the image that has them.
#pragma once

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "broker/env/sync.h"
#include "broker/meta/image_builder.h"
#include "broker/simulated/sim_world.h"
#include "broker/wire/api.h"
#include "broker/wire/frame.h"

namespace ordeal::coord::txn::testing {

inline std::string host_of(NodeId id) { return fmt::format("10.77.0.{}", 10 + id); }

// nullopt: no answer comes, and the connection stays open.
using AnswerFrame = std::function<std::optional<Bytes>(NodeId, const wire::DecodedHeader&)>;

class FakeLeaders {
 public:
  explicit FakeLeaders(int count) : world(sim::WorldOptions{.seed = 5}) {
    meta::MetadataBatch batch;
    for (NodeId id = 1; id <= count; ++id) {
      auto* broker = batch.add_records()->mutable_register_broker();
      broker->set_broker_id(id);
      broker->set_broker_epoch(1);
      broker->set_incarnation_id(std::string(16, static_cast<char>(id)));
      auto* listener = broker->add_listeners();
      listener->set_name("REPLICATION");
      listener->set_host(host_of(id));
      listener->set_port(9093);
    }
    replay(batch);
    for (NodeId id = 1; id <= count; ++id) {
      env::Env& host = world.add_client(host_of(id));
      world.spawn(host, listen(this, id, &host), "fake");
    }
    env = &world.add_client("10.77.0.101");
  }
  ~FakeLeaders() { world.drop_clients(); }

  void add_topic(const std::string& name, const std::vector<NodeId>& leaders) {
    meta::MetadataBatch batch;
    const std::string id(16, static_cast<char>(++topics_));
    ids_[name] = id;
    auto* topic = batch.add_records()->mutable_topic();
    topic->set_name(name);
    topic->set_topic_id(id);
    for (std::size_t i = 0; i < leaders.size(); ++i) {
      auto* partition = batch.add_records()->mutable_partition();
      partition->set_topic_id(id);
      partition->set_partition(static_cast<std::int32_t>(i));
      for (const NodeId replica : {1, 2, 3}) partition->add_replicas(replica);
      for (const NodeId replica : {1, 2, 3}) partition->add_isr(replica);
      partition->set_leader(leaders[i]);
    }
    replay(batch);
  }
  void move(const std::string& topic, PartitionId partition, NodeId to) {
    meta::MetadataBatch batch;
    auto* change = batch.add_records()->mutable_partition_change();
    change->set_topic_id(ids_.at(topic));
    change->set_partition(partition);
    change->set_leader(to);
    replay(batch);
  }
  void remove(const std::string& topic) {
    meta::MetadataBatch batch;
    batch.add_records()->mutable_remove_topic()->set_topic_id(ids_.at(topic));
    replay(batch);
  }
  meta::ImagePtr image() const { return image_; }

  sim::World world;
  env::Env* env = nullptr;
  AnswerFrame answer;

 private:
  void replay(const meta::MetadataBatch& batch) {
    const Status replayed = builder_.replay(batch, builder_.view().offset() + 1);
    REQUIRE_MESSAGE(replayed.has_value(), (replayed ? std::string() : replayed.error().text));
    image_ = builder_.build();
  }
  static env::Task<> listen(FakeLeaders* self, NodeId id, env::Env* host) {
    auto listener = host->network.listen({host_of(id), 9093});
    REQUIRE(listener.has_value());
    while (true) {
      auto stream = co_await (*listener)->accept();
      if (!stream) co_return;
      host->scheduler.spawn(serve(self, id, std::move(*stream)), "serve");
    }
  }
  static env::Task<> serve(FakeLeaders* self, NodeId id, std::unique_ptr<env::Stream> stream) {
    wire::FrameReader frames(16 << 20);
    while (true) {
      Result<std::optional<Slice>> frame = frames.next();
      if (!frame) co_return;
      if (*frame) {
        const Result<wire::DecodedHeader> header = wire::decode_request_header(**frame);
        REQUIRE(header.has_value());
        const std::optional<Bytes> reply = self->answer(id, *header);
        if (!reply) continue;
        Status sent = co_await stream->write_all(*reply);
        if (!sent) co_return;
        continue;
      }
      Result<std::size_t> got = co_await stream->read_some(frames.space());
      if (!got) co_return;
      frames.commit(*got);
    }
  }

  meta::ImageBuilder builder_{meta::ClusterImage{}};
  meta::ImagePtr image_;
  std::map<std::string, std::string> ids_;
  int topics_ = 0;
};

}  // namespace ordeal::coord::txn::testing
