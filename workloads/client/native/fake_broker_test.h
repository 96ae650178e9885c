// One pretended broker in a simulated world, for tests of the native client: it answers what a test scripts, in order,
// and remembers what it was asked. It leads every partition and coordinates everything.
#pragma once

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/env/sync.h"
#include "broker/simulated/sim_world.h"
#include "broker/wire/api.h"
#include "broker/wire/frame.h"
#include "broker/wire/messages/api_versions.h"
#include "broker/wire/messages/metadata.h"
#include "workloads/client/native/cluster.h"

namespace ordeal::client::testing {

class FakeBroker {
 public:
  // What becomes of one request.
  enum class Fate : std::uint8_t { answer, lose_reply, never_arrived };

  FakeBroker() : world_(sim::WorldOptions{.seed = 1}) {
    server_ = &world_.add_client("10.77.0.11");
    client_ = &world_.add_client("10.77.0.101");
    on<wire::ApiVersionsRequest>([this](const wire::ApiVersionsRequest&, std::int16_t) { return api_versions(); });
    on<wire::MetadataRequest>([this](const wire::MetadataRequest& request, std::int16_t) { return metadata(request); });
    on<wire::FindCoordinatorRequest>([this](const wire::FindCoordinatorRequest& request, std::int16_t) {
      asked.push_back("FindCoordinator " + request.key);
      wire::FindCoordinatorResponse response;
      response.node_id = 1;
      response.host = "10.77.0.11";
      response.port = 9092;
      return response;
    });
    world_.spawn(*server_, accept(this), "fake-broker");
    world_.run_for(1ms);
  }
  ~FakeBroker() { world_.drop_clients(); }

  template <class Request>
  void on(std::function<typename Request::Response(const Request&, std::int16_t version)> handler) {
    handlers_[Request::kKey] = [handler](const wire::DecodedHeader& header) {
      auto request = wire::decode<Request>(header.body, header.header.api_version);
      REQUIRE_MESSAGE(request.has_value(), request.error().text);
      typename Request::Response response = handler(*request, header.header.api_version);
      return wire::encode_response(header.header.correlation_id, header.header.api_version, response);
    };
  }
  // Fates of the next requests of this kind, in order; then they are answered again.
  void fate(wire::ApiKey key, Fate what) { fates_[key].push_back(what); }

  ClusterOptions options() const {
    ClusterOptions options;
    options.bootstrap = {{"10.77.0.11", 9092}};
    return options;
  }
  env::Env& client() { return *client_; }
  sim::World& world() { return world_; }
  // Runs a client's task to its end.
  void run(env::Task<> task, Duration bound = 120s) {
    bool done = false;
    world_.spawn(*client_, watch(std::move(task), &done), "client");
    REQUIRE(world_.run_until([&done] { return done; }, bound));
  }

  std::vector<std::string> asked;  // what handlers note
  std::map<std::string, std::int32_t> topics{{"t", 2}};
  std::map<std::string, std::int16_t> features;

 private:
  static env::Task<> watch(env::Task<> task, bool* done) {
    co_await std::move(task);
    *done = true;
  }
  static env::Task<> accept(FakeBroker* self) {
    auto listening = self->server_->network.listen({"10.77.0.11", 9092});
    REQUIRE(listening.has_value());
    std::unique_ptr<env::Listener> listener = std::move(*listening);
    while (true) {
      auto stream = co_await listener->accept();
      if (!stream) co_return;
      self->server_->scheduler.spawn(serve(self, std::move(*stream)), "fake-connection");
    }
  }
  static env::Task<> serve(FakeBroker* self, std::unique_ptr<env::Stream> stream) {
    wire::FrameReader frames(64 << 20);
    while (true) {
      Result<std::optional<Slice>> frame = frames.next();
      REQUIRE(frame.has_value());
      if (!*frame) {
        const MutableByteView space = frames.space();
        auto count = co_await stream->read_some(space);
        if (!count) co_return;
        frames.commit(*count);
        continue;
      }
      std::optional<Bytes> reply = self->answer(**frame);
      if (!reply) {
        stream->close();
        co_return;
      }
      Status written = co_await stream->write_all(*reply);
      if (!written) co_return;
    }
  }
  std::optional<Bytes> answer(const Slice& frame) {
    auto header = wire::decode_request_header(frame);
    REQUIRE(header.has_value());
    REQUIRE(header->api != nullptr);
    const wire::ApiKey key = header->api->key;
    Fate fate = Fate::answer;
    if (auto& line = fates_[key]; !line.empty()) {
      fate = line.front();
      line.pop_front();
    }
    if (fate == Fate::never_arrived) return std::nullopt;
    const auto handler = handlers_.find(key);
    REQUIRE_MESSAGE(handler != handlers_.end(), header->api->name);
    Bytes reply = handler->second(*header);
    if (fate == Fate::lose_reply) return std::nullopt;
    return reply;
  }
  wire::ApiVersionsResponse api_versions() const {
    wire::ApiVersionsResponse response;
    for (const auto& api : wire::all_apis()) {
      response.api_keys.push_back({std::to_underlying(api.key), api.supported.from, api.supported.to});
    }
    for (const auto& [name, level] : features) response.finalized_features.push_back({name, level, level});
    if (!features.empty()) response.finalized_features_epoch = 1;
    return response;
  }
  wire::MetadataResponse metadata(const wire::MetadataRequest& request) const {
    wire::MetadataResponse response;
    auto& broker = response.brokers.emplace_back();
    broker.node_id = 1;
    broker.host = "10.77.0.11";
    broker.port = 9092;
    if (!request.topics) return response;
    for (const auto& wanted : *request.topics) {
      auto& topic = response.topics.emplace_back();
      topic.name = wanted.name;
      const auto known = topics.find(wanted.name.value_or(""));
      if (known == topics.end()) {
        topic.error_code = wire::ErrorCode::unknown_topic_or_partition;
        continue;
      }
      for (PartitionId p = 0; p < known->second; ++p) {
        auto& partition = topic.partitions.emplace_back();
        partition.partition_index = p;
        partition.leader_id = 1;
        partition.leader_epoch = 0;
      }
    }
    return response;
  }

  sim::World world_;
  env::Env* server_ = nullptr;
  env::Env* client_ = nullptr;
  std::map<wire::ApiKey, std::function<Bytes(const wire::DecodedHeader&)>> handlers_;
  std::map<wire::ApiKey, std::deque<Fate>> fates_;
};

}  // namespace ordeal::client::testing
