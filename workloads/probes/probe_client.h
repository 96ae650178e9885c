// The connections of a probe. It sends each request to the current leader of a partition.
#pragma once

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "broker/base/config.h"
#include "broker/channel/kafka_channel.h"
#include "broker/wire/error_codes.h"
#include "workloads/probes/cluster_view.h"
#include "workloads/probes/retriable_failures.h"

namespace ordeal::probes {

using wire::ErrorCode;

struct Violation {
  std::string invariant;
  std::string text;
  Instant at{};
  std::string circumstance{};  // what a known defect can be recognized by (situations/findings.py), or empty
  bool is_certain = false;     // it holds whichever brokers lead
};

// The invariant of a Violation that is none: a user's cluster does not permit what the probe needs.
inline constexpr const char* kNotPermitted = "NotPermitted";

// What the models may assume of the brokers.
struct BrokerProfile {
  BrokerConfig config;
  bool is_ordeal = true;
  std::string guest_prefix;  // on a user's cluster: of every topic, group and transactional id that may be changed
  std::map<std::string, std::int16_t, std::less<>> newest_versions;  // by API; if it is empty, there is no limit
  bool is_foreign = false;       // neither Ordeal's broker nor Apache Kafka, so only the protocol may be assumed
  bool has_short_timers = true;  // sessions may be short, and expired transactions are aborted at once

  [[nodiscard]] std::int16_t supported(std::string_view api, std::int16_t version) const;  // it, or the newest before
  [[nodiscard]] bool offers(std::string_view api, std::int16_t version) const;
};

// Brokers' clocks drift. A timer has surely not fired before the first of these, and surely after the second.
constexpr Duration earliest(Duration timeout) { return timeout * 7 / 10; }
constexpr Duration latest(Duration timeout) { return timeout * 13 / 10; }

// Throws a Violation.
void require(bool condition, const char* invariant, const std::string& text);

class ProbeClient {
 public:
  template <class Request>
  struct Pending {
    TopicPartition at;
    std::shared_ptr<channel::KafkaChannel> channel;
    channel::KafkaChannel::Ticket ticket;
    std::int16_t version = 0;
  };

  ProbeClient(env::Env& env, std::unique_ptr<ClusterView> view, BrokerProfile profile)
      : env_(&env), view_(std::move(view)), profile_(std::move(profile)) {}

  // Ordeal's broker does some things at once that Apache Kafka may do later or not at all.
  [[nodiscard]] bool is_ordeal() const { return profile_.is_ordeal; }
  // Other clients may be at work, so nothing may put their data or the brokers' resources at risk.
  [[nodiscard]] bool is_guest() const { return !profile_.guest_prefix.empty(); }
  [[nodiscard]] std::string own_name(const std::string& name) const { return profile_.guest_prefix + name; }
  [[nodiscard]] bool is_foreign() const { return profile_.is_foreign; }
  [[nodiscard]] bool has_short_timers() const { return profile_.has_short_timers; }
  [[nodiscard]] std::int16_t supported(std::string_view api, std::int16_t version) const {
    return profile_.supported(api, version);
  }
  [[nodiscard]] bool offers(std::string_view api, std::int16_t version = 0) const {
    return profile_.offers(api, version);
  }
  [[nodiscard]] ClusterView& view() const { return *view_; }
  [[nodiscard]] env::Env& env() const { return *env_; }
  [[nodiscard]] Random& random() const { return env_->random; }
  [[nodiscard]] Instant now() const { return env_->scheduler.now(); }
  [[nodiscard]] const BrokerConfig& config() const { return profile_.config; }
  [[nodiscard]] env::Task<> sleep(Duration duration) const { co_await env_->scheduler.sleep_for(duration); }
  [[nodiscard]] bool one_in(std::uint64_t n) const { return random().chance(1, n); }
  [[nodiscard]] std::int16_t version(int oldest, int newest) const {
    return static_cast<std::int16_t>(random().between(oldest, newest));
  }
  // The range must not be empty.
  [[nodiscard]] auto& pick(auto&& range) const {
    return *std::next(std::ranges::begin(range), random().between(0, std::ranges::distance(range) - 1));
  }

  // A retriable error that is not allowed is inconclusive, and any other is a violation.
  using Site = std::source_location;
  void expect(ErrorCode error, std::initializer_list<ErrorCode> allowed, const char* invariant,
              const std::string& request, Site site = Site::current());
  void expect_success(ErrorCode error, const char* invariant, const std::string& request, Site site = Site::current()) {
    expect(error, {ErrorCode::none}, invariant, request, site);
  }
  void expect_refusal(ErrorCode error, const char* invariant, const std::string& request, Site site = Site::current());
  void require_permission(ErrorCode error, const std::string& request) const;
  // For a condition that only a fault can make false. That is inconclusive.
  void expect_unless_faulty(bool condition, const std::string& failure, Site site = Site::current());
  [[nodiscard]] RetriableFailures& failures() { return failures_; }
  [[nodiscard]] const std::deque<std::string>& steps() const { return steps_; }  // the latest checked responses

  // A response that arrives after `valid_until()` is inconclusive.
  void limit(Duration timeout, std::function<Instant()> valid_until);
  // Closes the connections, and returns the leaders on which the model has relied.
  [[nodiscard]] Leaders end_model();

  // Requests for the partition go to its current leader from now on, and are inconclusive if that changes. Returns true
  // if the leader epoch is not the one of the previous call.
  bool locate(const TopicPartition& at);
  [[nodiscard]] LeaderEpoch leader_epoch(const TopicPartition& at) const { return leaders_.at(at).epoch; }
  void forget(const TopicPartition& at) { located_.erase(at); }  // the model no longer depends on it
  [[nodiscard]] const Leaders& located() const { return located_; }
  // The metadata of the partition's leader.
  [[nodiscard]] std::optional<TopicView> topic_at(const TopicPartition& at, const std::string& name) const;
  [[nodiscard]] Uuid topic_id_at(const TopicPartition& at, const std::string& name) const;
  [[nodiscard]] std::string assigned_topic_at(const TopicPartition& at, Uuid id) const;
  // With kNoNode, the newest metadata. It is inconclusive if that lacks the topic.
  [[nodiscard]] TopicView existing_topic(const std::string& name, NodeId broker = kNoNode) const;
  [[nodiscard]] PartitionView existing_partition(const TopicPartition& at, NodeId broker = kNoNode) const;
  [[nodiscard]] std::uint64_t connection_to(const TopicPartition& at) const;  // changes when lane 0 reconnects

  // Each lane is a connection of its own, on which responses arrive in order.
  template <class Request>
  env::Task<Pending<Request>> send(TopicPartition at, Request request, std::int16_t version, int lane) {
    const std::shared_ptr<channel::KafkaChannel> channel = co_await connect(leaders_.at(at).node, lane);
    version = supported(Request::kName, version);
    co_return Pending<Request>{std::move(at), channel, channel->start(request, version), version};
  }
  template <class Request>
  env::Task<typename Request::Response> receive(Pending<Request> pending) {
    auto response =
        co_await pending.channel->template finish<Request>(pending.ticket, pending.version, now() + timeout_);
    if (!response) pending.channel->close();
    expect_unless_faulty(response.has_value(), std::string(Request::kName) + " got no response");
    if (now() > valid_until_() || view_->leader_of(pending.at) != leaders_.at(pending.at)) throw Inconclusive{};
    co_return std::move(*response);
  }
  template <class Request>
  env::Task<typename Request::Response> call(TopicPartition at, Request request, std::int16_t version, int lane = 0) {
    Pending<Request> pending = co_await send(std::move(at), std::move(request), version, lane);
    co_return co_await receive(std::move(pending));
  }

  // Sends a request to any broker, and returns the response if there is one.
  template <class Request>
  env::Task<std::optional<typename Request::Response>> administer(Request request, std::int16_t version) {
    const std::vector<NodeId> nodes = view_->nodes();
    const Instant deadline = now() + kAdminTimeout;
    const auto channel = co_await open(pick(nodes), deadline);
    std::optional<typename Request::Response> response;
    if (channel) {
      auto received = co_await channel->call(std::move(request), supported(Request::kName, version), deadline);
      if (received) response = std::move(*received);
    }
    co_await view_->refresh();
    co_return response;
  }

 private:
  static constexpr Duration kAdminTimeout = 500ms;
  struct Link {
    std::shared_ptr<channel::KafkaChannel> channel;
    std::uint64_t number = 0;
  };

  void note(std::string step);
  env::Task<std::shared_ptr<channel::KafkaChannel>> open(NodeId node, Instant deadline);  // null if that fails
  env::Task<std::shared_ptr<channel::KafkaChannel>> connect(NodeId node, int lane);

  env::Env* env_;
  std::unique_ptr<ClusterView> view_;
  BrokerProfile profile_;
  std::deque<std::string> steps_;
  Duration timeout_{};
  std::function<Instant()> valid_until_;
  Leaders leaders_;
  Leaders located_;  // by the current model
  std::map<std::pair<NodeId, int>, Link> links_;
  std::uint64_t connections_ = 0;
  RetriableFailures failures_;
};

}  // namespace ordeal::probes
