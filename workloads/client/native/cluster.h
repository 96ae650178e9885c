// The native client's view of a cluster: brokers, leaders, connections, protocol versions. On Env, so that the very
// same client runs in the simulator and against real processes.
//
// One NativeCluster is shared by the producers and consumers of one client. Metadata is refreshed on demand, at most
// one request at a time, and answers older than what is known (lower leader epoch) are not taken (KIP-320). Replies
// come in the order of requests, so what may wait long at a broker has a connection of its own (Lane).
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/channel/kafka_channel.h"
#include "broker/env/env.h"
#include "broker/env/sync.h"
#include "broker/wire/messages/api_versions.h"
#include "broker/wire/messages/offsets.h"
#include "broker/wire/messages/topics.h"
#include "broker/mutation/mutation.h"
#include "workloads/client/protocol_options.h"

namespace ordeal::client {

struct ClusterOptions {
  std::vector<Endpoint> bootstrap;
  std::string client_id = "ordeal-native";
  Duration request_timeout = 5s;
  Duration connect_timeout = 2s;
  Duration retry_backoff = 50ms;
  const mutation::Switches* switches = nullptr;  // what is wrong with this client; null: nothing. Outlives the cluster object
  ProtocolOptions protocol;
};

// A client's connections to one broker.
enum class Lane : std::uint8_t {
  data,         // produce, fetch, metadata
  joining,      // JoinGroup and SyncGroup, which wait for the other members; a share session
  coordinator,  // heartbeats, offsets, transactions
};

struct LeaderInfo {
  NodeId node = kNoNode;
  LeaderEpoch epoch = kNoEpoch;
};

struct TopicToCreate {
  std::string name;
  std::int32_t partitions = 1;
  std::int16_t replication = 1;
  std::vector<std::pair<std::string, std::string>> configs;
};

struct ListedOffset {
  Offset offset = kNoOffset;
  LeaderEpoch leader_epoch = kNoEpoch;
  WallMs timestamp = kNoTimestamp;
};

class NativeCluster {
 public:
  NativeCluster(env::Env& env, ClusterOptions options);

  env::Env& env() { return env_; }
  const ClusterOptions& options() const { return options_; }
  const mutation::Switches& switches() const { return options_.switches ? *options_.switches : mutation::no_switches(); }

  // Asks any broker for the given topics' metadata (all of `topics_wanted` so far as well). Waits for a request already
  // under way instead of sending another.
  env::Task<Status> refresh(Instant deadline);
  void want_topic(const std::string& topic) { topics_wanted_.insert(topic); }

  // The leader as far as known; refreshes when unknown or after mark_stale(). nullopt: no leader before the deadline.
  env::Task<std::optional<LeaderInfo>> leader_of(TopicPartition tp, Instant deadline);
  // What an error or a reply taught us: the leader we used is not (or no longer) the leader.
  void mark_stale(const TopicPartition& tp, NodeId used);
  std::optional<Uuid> topic_id(const std::string& topic) const;
  std::optional<std::string> topic_name(const Uuid& id) const;
  std::vector<NodeId> nodes() const;
  // How often a broker said that there is no such topic.
  std::uint64_t times_unknown(const std::string& topic) const;
  // As the newest metadata has it; nullopt: not known, or there is no such topic.
  std::optional<std::int32_t> partition_count(const std::string& topic) const;
  // Level of a finalized feature, 0 when the brokers know none: of the newest answer met.
  std::int16_t finalized_feature(const std::string& name) const;
  void learn_broker(NodeId node, Endpoint at) { brokers_[node] = std::move(at); }

  // An open connection to the node with versions negotiated; reuses a good one. The pointer is shared: a caller keeps
  // its channel alive over its call.
  env::Task<Result<std::shared_ptr<channel::KafkaChannel>>> connect(NodeId node, Instant deadline,
                                                                    Lane lane = Lane::data);
  // The highest version that the broker and we both speak, not above `ceiling`.
  std::int16_t version_for(NodeId node, wire::ApiKey key, std::int16_t ceiling = 32767, Lane lane = Lane::data) const;
  // The highest version that a connected broker supports, whether or not we do.
  std::optional<std::int16_t> highest_version_of(NodeId node, wire::ApiKey key) const;

  // One request to a node. On a connection error the connection is forgotten.
  template <class Request>
  env::Task<Result<typename Request::Response>> call(NodeId node, Request request, Instant deadline,
                                                     std::int16_t ceiling = 32767) {
    auto opened = co_await connect(node, deadline);
    if (!opened) co_return fail(opened.error());
    std::shared_ptr<channel::KafkaChannel> link = *opened;
    const std::int16_t version = version_for(node, Request::kKey, ceiling);
    auto reply = co_await link->call(std::move(request), version, deadline);
    co_return reply;
  }
  // One request to whichever broker answers the door.
  template <class Request>
  env::Task<Result<typename Request::Response>> call_any(Request request, Instant deadline,
                                                         std::int16_t ceiling = 32767) {
    NodeId used = kNoNode;
    auto opened = co_await any_broker(&used, deadline);
    if (!opened) co_return fail(opened.error());
    std::shared_ptr<channel::KafkaChannel> link = *opened;
    const std::int16_t version = version_at(used, Request::kKey, ceiling);
    auto reply = co_await link->call(std::move(request), version, deadline);
    co_return reply;
  }

  // Creates topics through whichever broker answers, retrying until the deadline; TOPIC_ALREADY_EXISTS is success.
  // Returns once every partition has a leader.
  env::Task<Status> create_topics(std::vector<TopicToCreate> topics, Instant deadline);
  // ListOffsets of one partition at its leader (timestamp as in wire/messages/offsets.h). One attempt; the error text
  // begins with Kafka's error name.
  env::Task<Result<ListedOffset>> list_offset(TopicPartition tp, std::int64_t timestamp, Instant deadline,
                                              std::int8_t isolation = 0);

  // OffsetForLeaderEpoch: where that epoch, or the latest one before it, ends in the leader's log. One attempt.
  // Errc::unsupported if the broker lacks the API.
  env::Task<Result<ListedOffset>> end_of_epoch(TopicPartition tp, LeaderInfo leader, LeaderEpoch epoch, Instant deadline);

  void disconnect(NodeId node, Lane lane);  // calls in progress there end with Errc::closed
  void close();                             // every connection; calls in progress end with Errc::closed

 private:
  struct Link {
    std::shared_ptr<channel::KafkaChannel> channel;
    std::map<std::int16_t, std::pair<std::int16_t, std::int16_t>> versions;  // api key -> [min, max] of the broker
    bool opening = false;
  };

  env::Task<Result<std::shared_ptr<channel::KafkaChannel>>> open_link(Endpoint to, Link* link, Instant deadline);
  env::Task<Status> ask_metadata(Instant deadline);
  env::Task<Result<std::shared_ptr<channel::KafkaChannel>>> any_broker(NodeId* used, Instant deadline);
  std::int16_t negotiated(const Link& link, wire::ApiKey key, std::int16_t ceiling) const;
  std::int16_t version_at(NodeId used, wire::ApiKey key, std::int16_t ceiling) const;  // as any_broker() names it
  void take_features(const wire::ApiVersionsResponse& reply);
  void take_topic_id(const std::string& topic, const Uuid& id);

  env::Env& env_;
  ClusterOptions options_;
  std::map<NodeId, Endpoint> brokers_;
  std::map<std::pair<NodeId, Lane>, Link> links_;
  std::map<std::size_t, Link> bootstrap_links_;  // by index into options_.bootstrap
  std::map<TopicPartition, LeaderInfo> leaders_;
  std::set<TopicPartition> stale_;
  std::map<std::string, Uuid> topic_ids_;
  std::map<std::string, std::uint64_t> times_unknown_;
  std::map<std::string, std::int32_t> partition_counts_;
  std::map<std::string, std::int16_t> features_;
  std::int64_t features_epoch_ = -1;
  std::set<std::string> topics_wanted_;
  std::size_t next_bootstrap_ = 0;
  bool refreshing_ = false;
  bool closed_ = false;
  env::Signal refreshed_;
  env::Signal opened_;
};

}  // namespace ordeal::client
