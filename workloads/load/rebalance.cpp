// Consumer group members that only follow their assignments, with one thread and connection each.
#include "workloads/load/rebalance.h"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <deque>
#include <thread>

#include "broker/wire/messages/api_versions.h"
#include "broker/wire/messages/configs.h"
#include "broker/wire/messages/consumer_groups.h"
#include "workloads/load/connection.h"

namespace ordeal::load {
namespace crowd {
namespace {

constexpr auto kInterval = std::chrono::milliseconds(100);
constexpr int kGroupTimeoutMs = 30'000;
constexpr std::int64_t kLongest = 60 * kSecond;  // of one round
constexpr int kRounds = 3;
constexpr std::int8_t kGroupResource = 32;
constexpr const char* kGroup = "rebalance";

// Returns false if the broker has no such setting.
Result<bool> assign_at_once(const std::string& address) {
  wire::IncrementalAlterConfigsRequest request;
  request.resources.push_back({kGroupResource, kGroup, {{"consumer.assignment.interval.ms", 0, "0"}}});
  const auto response = Connection(address, kGroupTimeoutMs).ask(request, 1);
  if (!response) return fail(response.error());
  return response->responses.size() == 1 && response->responses.front().error_code == wire::ErrorCode::none;
}

struct Round {
  const Options* options;
  std::string coordinator;
  std::int32_t members;
  std::int64_t began = 0;
  std::atomic<std::int32_t> content = 0;  // members that hold exactly their share
  std::atomic<std::int64_t> ended = 0;

  [[nodiscard]] bool over() const { return ended != 0 || now_ns() - began > kLongest; }

  void count(bool was_content, bool is_content) {
    if (was_content == is_content || content.fetch_add(is_content ? 1 : -1) + 1 != members || !is_content) return;
    std::int64_t never = 0;
    ended.compare_exchange_strong(never, now_ns());
  }

  Status take_part(Connection& line, std::size_t number) {
    wire::ConsumerGroupHeartbeatRequest beat{.group_id = kGroup,
                                             .member_id = fmt::format("m{}-{}", began, number),
                                             .rebalance_timeout_ms = kGroupTimeoutMs,
                                             .subscribed_topic_names = std::vector{options->topic}};
    beat.topic_partitions.emplace();
    std::vector<std::int32_t> held;
    const auto share = static_cast<std::size_t>(options->partitions / members);
    while (!over()) {
      auto response = line.ask(beat, 1);
      if (!response) return fail(response.error());
      if (response->error_code != wire::ErrorCode::none && !wire::is_retriable(response->error_code))
        return fail(Errc::refused, fmt::format("heartbeat: {}", wire::error_name(response->error_code)));
      if (response->error_code == wire::ErrorCode::none)
        beat = {.group_id = kGroup, .member_id = beat.member_id, .member_epoch = response->member_epoch};
      const auto& assignment = response->assignment;
      if (!assignment) {
        std::this_thread::sleep_for(kInterval);
        continue;
      }
      const std::vector<wire::PartitionsOfTopic>& topics = assignment->topic_partitions;
      const bool was_content = held.size() == share;
      held = topics.empty() ? std::vector<std::int32_t>() : topics.front().partitions;
      count(was_content, held.size() == share);
      beat.topic_partitions = topics;
    }
    beat.member_epoch = wire::kLeaveEpoch;
    const auto left = line.ask(beat, 1);
    return left ? Status() : fail(left.error());
  }

  Result<double> play() {
    std::vector<Status> done(static_cast<std::size_t>(members));
    // Connect before the clock starts, because a connection that finds the listen queue full retries only after a
    // second.
    std::deque<Connection> lines;
    for (std::int32_t i = 0; i < members; ++i) {
      const auto greeted = lines.emplace_back(coordinator, kGroupTimeoutMs).ask(wire::ApiVersionsRequest{}, 0);
      if (!greeted) return fail(greeted.error());
    }
    began = now_ns();
    {
      std::vector<std::jthread> threads;
      threads.reserve(done.size());
      for (std::size_t i = 0; i < done.size(); ++i) threads.emplace_back([&, i] { done[i] = take_part(lines[i], i); });
    }
    for (const Status& one : done) ORDEAL_TRY(one);
    if (ended == 0)
      return fail(Errc::timed_out, fmt::format("{} of {} members received their assignment", content.load(), members));
    return static_cast<double>(ended - began) / static_cast<double>(kSecond);
  }
};

}  // namespace
}  // namespace crowd

Result<std::vector<double>> rebalance(const Options& options, std::int32_t members) {
  if (members < 1 || options.partitions % members != 0)
    return fail(Errc::invalid_argument, "--partitions must be a multiple of --members");
  const std::string first = addresses(options.bootstrap).front();
  std::vector<double> seconds;
  const Result<bool> able = crowd::assign_at_once(first);
  if (!able) return fail(able.error());
  for (int number = 0; *able && number <= crowd::kRounds; ++number) {
    const Result<std::string> coordinator = find_coordinator(first, crowd::kGroup);
    if (!coordinator) return fail(coordinator.error());
    const Result<double> took = crowd::Round{&options, *coordinator, members}.play();
    if (!took) return fail(took.error());
    if (number > 0) seconds.push_back(*took);
  }
  return seconds;
}

}  // namespace ordeal::load
