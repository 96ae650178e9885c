// Committed offsets by the million, and the question who serves them: for failovers of a group coordinator.
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <mutex>
#include <thread>

#include "broker/wire/messages/group_offsets.h"
#include "broker/wire/messages/metadata.h"
#include "workloads/load/connection.h"
#include "workloads/load/load.h"

namespace ordeal::load {
namespace {

constexpr std::int64_t kGiveUp = 30 * kSecond;
constexpr int kOffsetPatienceMs = 10'000;
constexpr int kSilenceMs = 100;  // of a broker that may be gone
constexpr int kCommitters = 4;
constexpr std::int16_t kFindVersion = 1;    // one key, with its type
constexpr std::int16_t kCommitVersion = 7;  // topics by name
constexpr std::int16_t kFetchVersion = 5;   // likewise, one group

std::string group_name(std::int32_t group) { return fmt::format("bench-{}", group); }
Offset offset_of(std::int32_t group, PartitionId partition) { return Offset{group} + partition; }

bool worth_another_try(wire::ErrorCode error) {
  return error == wire::ErrorCode::not_coordinator || error == wire::ErrorCode::coordinator_not_available ||
         error == wire::ErrorCode::coordinator_load_in_progress ||
         error == wire::ErrorCode::unknown_topic_or_partition;  // one that was made a moment ago
}

// The topic that keeps offsets is made when somebody first asks for a coordinator.
Status first_question(const std::string& address) {
  wire::FindCoordinatorRequest request;
  request.key = group_name(0);
  Connection line(address, kOffsetPatienceMs);
  for (const std::int64_t until = now_ns() + kGiveUp; now_ns() < until; ::usleep(20'000)) {
    const auto answer = line.ask(request, kFindVersion);
    if (answer && answer->error_code == wire::ErrorCode::none) return {};
  }
  return fail(Errc::timed_out, "no coordinator was found for " + request.key);
}

wire::OffsetCommitRequest commit_of(const Options& options, std::int32_t group) {
  wire::OffsetCommitRequest request;
  request.group_id = group_name(group);
  auto& topic = request.topics.emplace_back();
  topic.name = options.topic;
  for (PartitionId p = 0; p < options.partitions; ++p) topic.partitions.push_back({p, offset_of(group, p), -1, ""});
  return request;
}

wire::ErrorCode first_error(const wire::OffsetCommitResponse& response) {
  for (const auto& topic : response.topics)
    for (const auto& partition : topic.partitions)
      if (partition.error_code != wire::ErrorCode::none) return partition.error_code;
  return wire::ErrorCode::none;
}

// Every kCommitters-th group from `first` on; `at` is the broker that was right last.
Status commit_some(const Options& options, std::int32_t first, std::int32_t groups) {
  std::vector<std::unique_ptr<Connection>> lines;
  for (const std::string& address : addresses(options.bootstrap))
    lines.push_back(std::make_unique<Connection>(address, kOffsetPatienceMs));
  std::size_t at = 0;
  for (std::int32_t group = first; group < groups; group += kCommitters) {
    const wire::OffsetCommitRequest request = commit_of(options, group);
    const std::int64_t until = now_ns() + kGiveUp;
    while (true) {
      const auto answer = lines[at]->ask(request, kCommitVersion);
      const wire::ErrorCode error = answer ? first_error(*answer) : wire::ErrorCode::coordinator_not_available;
      if (error == wire::ErrorCode::none) break;
      if (!worth_another_try(error) || now_ns() > until) {
        return fail(Errc::internal, fmt::format("offsets of {}: {}", request.group_id, wire::error_name(error)));
      }
      at = (at + 1) % lines.size();
      if (at == 0) ::usleep(5'000);
    }
  }
  return {};
}

enum class Answer { none, right, wrong };

Answer ask_for_offset(Connection& line, const Options& options) {
  wire::OffsetFetchRequest request;
  request.group_id = group_name(0);
  const PartitionId last = options.partitions - 1;
  request.topics.emplace().push_back({options.topic, {last}});
  const auto answer = line.ask(request, kFetchVersion);
  if (!answer || answer->error_code != wire::ErrorCode::none) return Answer::none;
  if (answer->topics.size() != 1 || answer->topics.front().partitions.size() != 1) return Answer::wrong;
  const auto& partition = answer->topics.front().partitions.front();
  if (partition.error_code != wire::ErrorCode::none) return Answer::none;
  return partition.committed_offset == offset_of(0, last) ? Answer::right : Answer::wrong;
}

}  // namespace

Result<CommitFigures> commit_offsets(const Options& options, std::int32_t groups) {
  ORDEAL_TRY(first_question(addresses(options.bootstrap).front()));
  const std::int64_t start = now_ns();
  std::vector<Status> done(kCommitters);
  {
    std::vector<std::jthread> committers;
    for (std::int32_t i = 0; i < kCommitters; ++i)
      committers.emplace_back([&, i] { done[static_cast<std::size_t>(i)] = commit_some(options, i, groups); });
  }
  for (Status& status : done) ORDEAL_TRY(std::move(status));
  CommitFigures figures;
  figures.offsets = static_cast<std::uint64_t>(groups) * static_cast<std::uint64_t>(options.partitions);
  figures.seconds = static_cast<double>(now_ns() - start) * 1e-9;
  return figures;
}

Result<CoordinatorFigures> watch_coordinator(const Options& options, const std::function<std::int64_t()>& announced) {
  CoordinatorFigures figures;
  std::mutex mutex;
  std::atomic<bool> over{false};
  const std::int64_t until = now_ns() + static_cast<std::int64_t>(options.seconds * 1e9);
  const auto watch = [&](std::int32_t broker, const std::string& address) {
    Connection line(address, kSilenceMs);
    bool serving = false;
    for (; !over && now_ns() < until; ::usleep(1000)) {
      const std::int64_t asked = now_ns();
      const Answer answer = ask_for_offset(line, options);
      const std::int64_t now = now_ns();
      const std::lock_guard held(mutex);
      ++figures.asked;
      if (answer == Answer::wrong) ++figures.wrong;
      if (answer == Answer::right && !serving) figures.served.push_back({broker, now});
      serving = answer == Answer::right;
      if (serving && announced() != 0 && asked > announced()) over = true;
    }
  };
  {
    std::vector<std::jthread> watchers;
    std::int32_t broker = 0;
    for (const std::string& address : addresses(options.bootstrap)) watchers.emplace_back(watch, broker++, address);
  }
  return figures;
}

}  // namespace ordeal::load
