// The view of real brokers. It names a leader only if all brokers respond and agree, so that none of them can have
// acted in a later epoch.
#pragma once

#include <memory>
#include <set>

#include "broker/channel/kafka_channel.h"
#include "workloads/probes/cluster_view.h"

namespace ordeal::probes {

class RemoteView final : public ClusterView {
 public:
  RemoteView(env::Env& env, std::map<NodeId, Endpoint> brokers) : env_(&env), brokers_(std::move(brokers)) {}

  [[nodiscard]] Endpoint endpoint(NodeId node) const override { return brokers_.at(node); }
  [[nodiscard]] std::vector<NodeId> nodes() const override;
  // A topic is unknown until the refresh that follows the first call for it.
  [[nodiscard]] std::optional<TopicView> topic(NodeId broker, const std::string& name) override;
  [[nodiscard]] std::optional<std::string> topic_name(NodeId broker, Uuid id) const override;
  [[nodiscard]] Leader leader_of(const TopicPartition& at) const override;
  [[nodiscard]] bool is_always_current() const override { return false; }
  env::Task<bool> refresh() override;
  env::Task<bool> still_lead(Leaders leaders) override;

 private:
  using Topics = std::map<std::string, TopicView>;

  template <class Request>
  env::Task<typename Request::Response> call(NodeId node, Request request, std::int16_t version);
  env::Task<Topics> topics_of(NodeId node);
  env::Task<Leaders> acting(Leaders leaders);

  env::Env* env_;
  std::map<NodeId, Endpoint> brokers_;
  std::map<NodeId, std::unique_ptr<channel::KafkaChannel>> channels_;
  std::set<std::string> wanted_;
  Topics topics_;
  Leaders leaders_;
};

}  // namespace ordeal::probes
