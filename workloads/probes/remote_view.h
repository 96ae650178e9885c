// The view of real brokers. It names a leader only if all brokers respond and agree, so that none of them can have
// acted in a later epoch.
#pragma once

#include <deque>
#include <memory>
#include <set>

#include "broker/channel/kafka_channel.h"
#include "broker/wire/messages/metadata.h"
#include "workloads/probes/probe_client.h"

namespace ordeal::probes {

class RemoteView final : public ClusterView {
 public:
  RemoteView(env::Env& env, std::map<NodeId, Endpoint> brokers, BrokerProfile profile)
      : env_(&env), brokers_(std::move(brokers)), profile_(std::move(profile)) {}

  [[nodiscard]] Endpoint endpoint(NodeId node) const override { return brokers_.at(node); }
  [[nodiscard]] std::vector<NodeId> nodes() const override;
  // A topic is unknown until the refresh that follows the first call for it.
  [[nodiscard]] std::optional<TopicView> topic(NodeId broker, const std::string& name) override;
  [[nodiscard]] std::optional<std::string> topic_name(NodeId broker, Uuid id) const override;
  [[nodiscard]] Leader leader_of(const TopicPartition& at) const override;
  [[nodiscard]] std::optional<TopicPartition> stand_in(const std::string& topic, const std::string& key) override;
  [[nodiscard]] bool is_always_current() const override { return false; }
  env::Task<bool> refresh() override;
  env::Task<bool> still_lead(Leaders leaders) override;

 private:
  using Topics = std::map<std::string, TopicView>;
  struct Coordinator {
    TopicPartition at;  // it exists only in this view
    wire::FindCoordinatorRequest request;
    NodeId node = kNoNode;  // the latest one that all brokers have named
  };

  template <class Request>
  env::Task<typename Request::Response> call(NodeId node, Request request, std::int16_t version);
  env::Task<Topics> topics_of(NodeId node);
  env::Task<Leaders> acting(Leaders leaders);
  env::Task<Leaders> agreed_coordinators();

  env::Env* env_;
  std::map<NodeId, Endpoint> brokers_;
  BrokerProfile profile_;
  std::map<NodeId, std::unique_ptr<channel::KafkaChannel>> channels_;
  int incarnation_ = 0;  // of foreign brokers: it grows when a connection was lost or a coordinator has moved
  std::deque<Coordinator> coordinators_;
  std::set<std::string> wanted_;
  Topics topics_;
  Leaders leaders_;
};

}  // namespace ordeal::probes
