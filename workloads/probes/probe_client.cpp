#include "workloads/probes/probe_client.h"

#include <algorithm>

namespace ordeal::probes {

void require(bool condition, const char* invariant, const std::string& text) {
  if (!condition) throw Violation{invariant, text};
}

std::int16_t BrokerProfile::supported(std::string_view api, std::int16_t version) const {
  const auto newest = newest_versions.find(api.substr(0, api.rfind("Request")));
  return newest == newest_versions.end() ? version : std::min(version, newest->second);
}

bool BrokerProfile::offers(std::string_view api, std::int16_t version) const {
  return newest_versions.empty() || (newest_versions.contains(api) && supported(api, version) == version);
}

void ProbeClient::require_permission(ErrorCode error, const std::string& request) const {
  using enum ErrorCode;
  constexpr std::array kDenials{topic_authorization_failed,
                                group_authorization_failed,
                                cluster_authorization_failed,
                                transactional_id_authorization_failed,
                                policy_violation,
                                topic_deletion_disabled,
                                invalid_session_timeout,
                                invalid_transaction_timeout,
                                unsupported_assignor};
  if (is_guest() && std::ranges::count(kDenials, error) > 0)
    throw Violation{kNotPermitted, fmt::format("{} returned {}", request, wire::error_name(error))};
}

void ProbeClient::expect_refusal(ErrorCode error, const char* invariant, const std::string& request, Site site) {
  note(fmt::format("{} returned {}", request, wire::error_name(error)));
  require_permission(error, request);
  expect_unless_faulty(!wire::is_retriable(error), steps_.back(), site);
  require(error != ErrorCode::none, invariant, request + " was accepted");
}

void ProbeClient::expect(ErrorCode error, std::initializer_list<ErrorCode> allowed, const char* invariant,
                         const std::string& request, Site site) {
  const auto outcome = [](ErrorCode code) { return code == ErrorCode::none ? "success" : wire::error_name(code); };
  note(fmt::format("{} returned {}", request, outcome(error)));
  if (std::ranges::count(allowed, error) > 0) return failures_.note_success(site);
  require_permission(error, request);
  const std::string text = fmt::format("{} instead of {}", steps_.back(), outcome(*allowed.begin()));
  require(wire::is_retriable(error), invariant, text);
  expect_unless_faulty(false, text, site);
}

void ProbeClient::expect_unless_faulty(bool condition, const std::string& failure, Site site) {
  if (condition) return failures_.note_success(site);
  failures_.note_failure(site, failure, now());
  throw Inconclusive{};
}

void ProbeClient::note(std::string step) {
  constexpr std::size_t kStepsMax = 40;
  if (steps_.size() == kStepsMax) steps_.pop_front();
  steps_.push_back(std::move(step));
}

void ProbeClient::limit(Duration timeout, std::function<Instant()> valid_until) {
  timeout_ = timeout;
  valid_until_ = std::move(valid_until);
}

bool ProbeClient::locate(const TopicPartition& at) {
  std::erase_if(links_, [](const auto& entry) { return entry.second.channel->broken(); });
  const Leader leader = view_->leader_of(at);
  if (leader.epoch < leaders_[at].epoch) throw Inconclusive{};  // only brokers with older metadata are running
  located_[at] = leader;
  if (std::exchange(leaders_[at], leader) == leader) return false;
  note(fmt::format("n{} leads {} in epoch {}", leader.node, at.to_string(), leader.epoch));
  return true;
}

Leaders ProbeClient::end_model() {
  links_.clear();
  return std::exchange(located_, {});
}

std::optional<TopicView> ProbeClient::topic_at(const TopicPartition& at, const std::string& name) const {
  return view_->topic(view_->leader_of(at).node, name);
}

Uuid ProbeClient::topic_id_at(const TopicPartition& at, const std::string& name) const {
  return existing_topic(name, view_->leader_of(at).node).id;
}

std::string ProbeClient::assigned_topic_at(const TopicPartition& at, Uuid id) const {
  const std::optional<std::string> name = view_->topic_name(view_->leader_of(at).node, id);
  if (!name) throw Violation{"Assignment", "an assignment has an unknown topic"};
  return *name;
}

TopicView ProbeClient::existing_topic(const std::string& name, NodeId broker) const {
  std::optional<TopicView> topic = view_->topic(broker, name);
  if (!topic) throw Inconclusive{};
  return std::move(*topic);
}

PartitionView ProbeClient::existing_partition(const TopicPartition& at, NodeId broker) const {
  return existing_topic(at.topic, broker).partitions.at(static_cast<std::size_t>(at.partition));
}

std::uint64_t ProbeClient::connection_to(const TopicPartition& at) const {
  return links_.at({leaders_.at(at).node, 0}).number;
}

env::Task<std::shared_ptr<channel::KafkaChannel>> ProbeClient::open(NodeId node, Instant deadline) {
  const Endpoint endpoint = view_->endpoint(node);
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

}  // namespace ordeal::probes
