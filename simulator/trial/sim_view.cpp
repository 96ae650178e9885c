#include "simulator/trial/sim_view.h"

#include "workloads/probes/kinds.h"

namespace ordeal::sim {
namespace {

class SimView final : public probes::ClusterView {
 public:
  explicit SimView(SimCluster& cluster) : cluster_(&cluster) {}

  [[nodiscard]] Endpoint endpoint(NodeId node) const override { return {node_host(node), kClientPort}; }
  [[nodiscard]] std::vector<NodeId> nodes() const override { return cluster_->world().nodes(); }

  [[nodiscard]] std::vector<NodeId> registered() const override {
    const meta::ImagePtr image = image_of(kNoNode);
    std::vector<NodeId> ids;
    for (const auto& [id, broker] : image->brokers()) ids.push_back(id);
    return ids;
  }

  [[nodiscard]] std::optional<probes::TopicView> topic(NodeId broker, const std::string& name) override {
    const meta::TopicPtr found = image_of(broker)->topic(name);
    if (!found) return std::nullopt;
    probes::TopicView view{found->id};
    for (PartitionId number = 0; std::cmp_less(number, found->partitions.size()); ++number) {
      const meta::PartitionImage& one = *found->partition(number);
      view.partitions.push_back({{one.leader, one.leader_epoch}, one.replicas, one.isr.size(), one.moving()});
    }
    return view;
  }

  [[nodiscard]] std::optional<std::string> topic_name(NodeId broker, Uuid id) const override {
    const meta::TopicPtr found = image_of(broker)->topic(id);
    return found ? std::optional(found->name) : std::nullopt;
  }

  [[nodiscard]] probes::Leader leader_of(const TopicPartition& at) const override {
    const probes::Leader leader{cluster_->leader(at), cluster_->leader_epoch(at)};
    const auto status = leader.node == kNoNode ? std::nullopt : cluster_->status(leader.node, at);
    if (!status || !status->leading || status->leader_epoch != leader.epoch) throw probes::Inconclusive{};
    return leader;
  }

 private:
  [[nodiscard]] meta::ImagePtr image_of(NodeId broker) const {
    meta::ImagePtr image = broker == kNoNode ? cluster_->newest_image() : cluster_->broker(broker)->node().image();
    if (!image) throw probes::Inconclusive{};
    return image;
  }

  SimCluster* cluster_;
};

}  // namespace

std::unique_ptr<probes::Probe> make_probe(SimCluster& cluster, const std::string& kind, int transaction_version) {
  constexpr int kFirstProbeHost = 80;
  env::Env& env = cluster.world().add_client(client_host(kFirstProbeHost + probes::index_of(kind)));
  probes::ProbeClient client(env, std::make_unique<SimView>(cluster),
                             {cluster_config(1, cluster.options().nodes, cluster.options().config).value()});
  return std::make_unique<probes::Probe>(std::move(client), kind, transaction_version);
}

}  // namespace ordeal::sim
