// The connection of a probe to a simulated cluster. It looks into the simulation only to find each partition's current
// leader, so that no response comes from a deposed one. Everything that a model checks comes from responses.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "broker/channel/kafka_channel.h"
#include "broker/wire/error_codes.h"
#include "simulator/trial/probes/retriable_failures.h"
#include "simulator/trial/sim_cluster.h"

namespace ordeal::sim {

using wire::ErrorCode;

// Thrown when the outcome of a request is unknown, or when it took so long that a broker's timer may have fired.
struct Inconclusive {};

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

  ProbeClient(SimCluster& cluster, int host);

  [[nodiscard]] env::Env& env() const { return *env_; }
  [[nodiscard]] Random& random() const { return env_->random; }
  [[nodiscard]] Instant now() const { return env_->scheduler.now(); }
  [[nodiscard]] const BrokerConfig& config() const { return config_; }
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
  // For a condition that only a fault can make false. That is inconclusive.
  void expect_unless_faulty(bool condition, const std::string& failure, Site site = Site::current());
  [[nodiscard]] RetriableFailures& failures() { return failures_; }

  // A response that arrives after `valid_until()` is inconclusive.
  void limit(Duration timeout, std::function<Instant()> valid_until);
  void disconnect() { links_.clear(); }

  // Requests for the partition go to its current leader from now on, and are inconclusive if that changes. Returns true
  // if the leader epoch is not the one of the previous call.
  bool locate(const TopicPartition& at);
  [[nodiscard]] LeaderEpoch leader_epoch(const TopicPartition& at) const { return leaders_.at(at).epoch; }
  [[nodiscard]] meta::ImagePtr image_at(const TopicPartition& at) const;  // the metadata of its leader
  [[nodiscard]] bool has_in_sync_follower(const TopicPartition& at) const { return cluster_->isr(at).size() > 1; }
  [[nodiscard]] std::uint64_t connection_to(const TopicPartition& at) const;  // changes when lane 0 reconnects

  // Each lane is a connection of its own, on which responses arrive in order.
  template <class Request>
  env::Task<Pending<Request>> send(TopicPartition at, Request request, std::int16_t version, int lane) {
    const std::shared_ptr<channel::KafkaChannel> channel = co_await connect(leaders_.at(at).node, lane);
    co_return Pending<Request>{std::move(at), channel, channel->start(request, version), version};
  }
  template <class Request>
  env::Task<typename Request::Response> receive(Pending<Request> pending) {
    auto response =
        co_await pending.channel->template finish<Request>(pending.ticket, pending.version, now() + timeout_);
    if (!response) pending.channel->close();
    expect_unless_faulty(response.has_value(), std::string(Request::kName) + " got no response");
    if (now() > valid_until_() || leader_of(pending.at) != leaders_.at(pending.at)) throw Inconclusive{};
    co_return std::move(*response);
  }
  template <class Request>
  env::Task<typename Request::Response> call(TopicPartition at, Request request, std::int16_t version, int lane = 0) {
    Pending<Request> pending = co_await send(std::move(at), std::move(request), version, lane);
    co_return co_await receive(std::move(pending));
  }

  // Sends a request to any broker, and ignores the outcome.
  template <class Request>
  env::Task<> administer(Request request, std::int16_t version) {
    const std::vector<NodeId> nodes = cluster_->world().nodes();
    const Instant deadline = now() + kAdminTimeout;
    const auto channel = co_await open(pick(nodes), deadline);
    if (channel) (void)co_await channel->call(std::move(request), version, deadline);
  }
  [[nodiscard]] meta::ImagePtr newest_image() const;

 private:
  static constexpr Duration kAdminTimeout = 500ms;
  struct Leader {
    NodeId node = kNoNode;
    LeaderEpoch epoch = kNoEpoch;
    bool operator==(const Leader&) const = default;
  };
  struct Link {
    std::shared_ptr<channel::KafkaChannel> channel;
    std::uint64_t number = 0;
  };

  [[nodiscard]] Leader leader_of(const TopicPartition& at) const;
  env::Task<std::shared_ptr<channel::KafkaChannel>> open(NodeId node, Instant deadline);  // null if that fails
  env::Task<std::shared_ptr<channel::KafkaChannel>> connect(NodeId node, int lane);

  SimCluster* cluster_;
  env::Env* env_;
  BrokerConfig config_;
  Duration timeout_{};
  std::function<Instant()> valid_until_;
  std::map<TopicPartition, Leader> leaders_;
  std::map<std::pair<NodeId, int>, Link> links_;
  std::uint64_t connections_ = 0;
  RetriableFailures failures_;
};

}  // namespace ordeal::sim
