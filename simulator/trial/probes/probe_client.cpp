#include "simulator/trial/probes/probe_client.h"

#include <algorithm>

namespace ordeal::sim {

void require(bool condition, const char* invariant, const std::string& text) {
  if (!condition) throw Violation{invariant, text};
}

void ProbeClient::expect_refusal(ErrorCode error, const char* invariant, const std::string& request, Site site) {
  expect_unless_faulty(!wire::is_retriable(error), fmt::format("{} returned {}", request, wire::error_name(error)),
                       site);
  require(error != ErrorCode::none, invariant, request + " was accepted");
}

void ProbeClient::expect(ErrorCode error, std::initializer_list<ErrorCode> allowed, const char* invariant,
                         const std::string& request, Site site) {
  if (std::ranges::count(allowed, error) > 0) return failures_.note_success(site);
  const auto outcome = [](ErrorCode code) { return code == ErrorCode::none ? "success" : wire::error_name(code); };
  const std::string text =
      fmt::format("{} returned {} instead of {}", request, outcome(error), outcome(*allowed.begin()));
  require(wire::is_retriable(error), invariant, text);
  expect_unless_faulty(false, text, site);
}

void ProbeClient::expect_unless_faulty(bool condition, const std::string& failure, Site site) {
  if (condition) return failures_.note_success(site);
  failures_.note_failure(site, failure, now());
  throw Inconclusive{};
}

ProbeClient::ProbeClient(SimCluster& cluster, int host)
    : cluster_(&cluster),
      env_(&cluster.world().add_client(client_host(host))),
      config_(cluster_config(1, cluster.options().nodes, cluster.options().config).value()) {}

void ProbeClient::limit(Duration timeout, std::function<Instant()> valid_until) {
  timeout_ = timeout;
  valid_until_ = std::move(valid_until);
}

meta::ImagePtr ProbeClient::newest_image() const {
  meta::ImagePtr image = cluster_->newest_image();
  if (!image) throw Inconclusive{};
  return image;
}

ProbeClient::Leader ProbeClient::leader_of(const TopicPartition& at) const {
  const Leader leader{cluster_->leader(at), cluster_->leader_epoch(at)};
  const auto status = leader.node == kNoNode ? std::nullopt : cluster_->status(leader.node, at);
  if (!status || !status->leading || status->leader_epoch != leader.epoch) throw Inconclusive{};
  return leader;
}

bool ProbeClient::locate(const TopicPartition& at) {
  std::erase_if(links_, [](const auto& entry) { return entry.second.channel->broken(); });
  const Leader leader = leader_of(at);
  if (leader.epoch < leaders_[at].epoch) throw Inconclusive{};  // only brokers with older metadata are running
  return std::exchange(leaders_[at], leader) != leader;
}

meta::ImagePtr ProbeClient::image_at(const TopicPartition& at) const {
  return cluster_->broker(leader_of(at).node)->node().image();
}

std::uint64_t ProbeClient::connection_to(const TopicPartition& at) const {
  return links_.at({leaders_.at(at).node, 0}).number;
}

env::Task<std::shared_ptr<channel::KafkaChannel>> ProbeClient::open(NodeId node, Instant deadline) {
  const Endpoint endpoint{node_host(node), kClientPort};
  const channel::ChannelOptions options{.client_id = "probe"};
  auto opened = co_await channel::KafkaChannel::open(*env_, endpoint, options, deadline);
  co_return opened ? std::move(*opened) : nullptr;
}

// A broken connection is replaced only after locate(), because a broker may have ended sessions with it.
env::Task<std::shared_ptr<channel::KafkaChannel>> ProbeClient::connect(NodeId node, int lane) {
  const std::pair key(node, lane);
  if (!links_.contains(key)) {
    auto opened = co_await open(node, now() + timeout_);
    if (!opened) throw Inconclusive{};
    links_[key] = {std::move(opened), ++connections_};
  }
  if (links_[key].channel->broken()) throw Inconclusive{};
  co_return links_[key].channel;
}

}  // namespace ordeal::sim
