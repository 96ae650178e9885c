// Share consumers that accept every record, with one thread and connection per leader.
#include "workloads/load/queue.h"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <deque>
#include <thread>

#include "broker/wire/messages/api_versions.h"
#include "broker/wire/messages/share_offsets.h"
#include "broker/wire/messages/share_records.h"
#include "workloads/load/connection.h"

namespace ordeal::load {
namespace queue {
namespace {

constexpr int kShareTimeoutMs = 30'000;
constexpr std::int32_t kRecordsAtOnce = 500;

struct Seat {  // one consumer at one leader
  std::string member;
  std::string leader;
  std::vector<PartitionId> partitions;
};

struct Work {
  const Options* options;
  Uuid topic;
  std::int64_t records = 0;  // of the topic
  std::vector<Seat> seats;
};

Result<Work> deal_out(const Options& options, std::int32_t consumers) {
  const Result<std::int64_t> records = log_ends(options);
  if (!records) return fail(records.error());
  if (*records == 0) return fail(Errc::not_found, options.topic + " has no records");
  const Result<TopicLeaders> topic = find_leaders(options.bootstrap, options.topic);
  if (!topic) return fail(topic.error());
  const std::vector<std::string>& leaders = topic->addresses;
  const auto members = static_cast<std::size_t>(consumers);
  std::map<std::pair<std::size_t, std::string>, std::vector<PartitionId>> dealt;
  for (std::size_t i = 0; i < std::max(members, leaders.size()); ++i)
    dealt[{i % members, leaders[i % leaders.size()]}].push_back(static_cast<PartitionId>(i % leaders.size()));
  Work work{&options, topic->topic_id, *records, {}};
  for (const auto& [who, own] : dealt) work.seats.push_back({fmt::format("m{}", who.first), who.second, own});
  return work;
}

Status begin_at_start(const Options& options, const std::string& group) {
  const Result<std::string> coordinator = find_coordinator(addresses(options.bootstrap).front(), group);
  if (!coordinator) return fail(coordinator.error());
  wire::AlterShareGroupOffsetsRequest request{group, {{options.topic}}};
  for (PartitionId partition = 0; partition < options.partitions; ++partition)
    request.topics.front().partitions.push_back({partition, 0});
  Connection line(*coordinator, kShareTimeoutMs);
  for (const std::int64_t until = now_ns() + 60 * kSecond;; std::this_thread::sleep_for(100ms)) {
    const auto response = line.ask(request, 0);
    if (!response) return fail(response.error());
    if (response->error_code == wire::ErrorCode::none) return {};
    if (now_ns() > until || !wire::is_retriable(response->error_code))
      return fail(Errc::refused, fmt::format("the offsets of {}: {}", group, wire::error_name(response->error_code)));
  }
}

struct Pass {
  const Work* work;
  std::string group;
  std::int64_t until = 0;
  std::atomic<std::int64_t> settled = 0;
  std::atomic<std::int64_t> last_settled_ns = 0;
  std::atomic<std::uint64_t> errors = 0;

  Status consume(Connection& line, const Seat& seat) {
    wire::ShareFetchRequest request{group, seat.member, wire::kOpensShareSession, 50,
                                    1,     50 << 20,    kRecordsAtOnce,           kRecordsAtOnce};
    auto& named = request.topics.emplace_back(work->topic).partitions;
    for (const PartitionId partition : seat.partitions) named.push_back({partition});
    std::map<PartitionId, std::int64_t> held;
    for (; settled < work->records && now_ns() < until; ++request.share_session_epoch) {
      const auto response = line.ask(request, 1);
      if (!response) return fail(response.error());
      if (response->error_code != wire::ErrorCode::none)
        return fail(Errc::refused, fmt::format("ShareFetch: {}", wire::error_name(response->error_code)));
      named.clear();
      auto accepted = std::exchange(held, {});
      for (const auto& topic : response->responses) {
        for (const auto& one : topic.partitions) {
          if (one.error_code != wire::ErrorCode::none || one.acknowledge_error_code != wire::ErrorCode::none) ++errors;
          if (one.acknowledge_error_code == wire::ErrorCode::none && accepted[one.partition_index] > 0) {
            settled += accepted[one.partition_index];
            last_settled_ns = now_ns();
          }
          if (!one.acquired_records.empty()) named.push_back({one.partition_index});
          for (const wire::AcquiredRecords& range : one.acquired_records) {
            named.back().acknowledgement_batches.push_back(
                {range.first_offset, range.last_offset, {wire::AcknowledgeType::accept}});
            held[one.partition_index] += range.last_offset - range.first_offset + 1;
          }
        }
      }
    }
    return {};
  }

  // Adds to the measurements.
  Status play(std::int64_t longest_ns, ShareMeasurements& measured) {
    ORDEAL_TRY(begin_at_start(*work->options, group));
    std::deque<Connection> lines;  // before the clock starts
    for (const Seat& seat : work->seats)
      ORDEAL_TRY(lines.emplace_back(seat.leader, kShareTimeoutMs).ask(wire::ApiVersionsRequest{}, 0));
    std::vector<Status> done(lines.size());
    const double cpu_before = cpu_seconds();
    const std::int64_t began = now_ns();
    until = began + longest_ns;
    {
      std::vector<std::jthread> threads;
      threads.reserve(done.size());
      for (std::size_t i = 0; i < done.size(); ++i)
        threads.emplace_back([&, i] { done[i] = consume(lines[i], work->seats[i]); });
    }
    for (const Status& one : done) ORDEAL_TRY(one);
    if (settled > work->records)
      return fail(Errc::corrupt, fmt::format("{} of {} records were accepted", settled.load(), work->records));
    measured.records += static_cast<std::uint64_t>(settled);
    measured.errors += errors;
    measured.seconds +=
        static_cast<double>((settled == work->records ? last_settled_ns.load() : now_ns()) - began) / kSecond;
    measured.cpu_s += cpu_seconds() - cpu_before;
    return {};
  }
};

}  // namespace
}  // namespace queue

Result<ShareMeasurements> consume_share_group(const Options& options, std::int32_t consumers) {
  if (consumers < 1) return fail(Errc::invalid_argument, "--members must be at least 1");
  const auto served =
      Connection(addresses(options.bootstrap).front(), queue::kShareTimeoutMs).ask(wire::ApiVersionsRequest{}, 0);
  if (!served) return fail(served.error());
  ShareMeasurements measured;
  const auto sets_offsets = [](const auto& api) {
    return api.api_key == std::to_underlying(wire::ApiKey::alter_share_group_offsets);
  };
  if (std::ranges::none_of(served->api_keys, sets_offsets)) return measured;
  const Result<queue::Work> work = queue::deal_out(options, consumers);
  if (!work) return fail(work.error());
  for (const double seconds : {options.seconds / 2, options.seconds}) {
    measured = {};
    // A pass starts slowly, so none is started with less than a tenth of the time left.
    while (measured.seconds < 0.9 * seconds) {
      queue::Pass pass{&*work, fmt::format("queue-{}", now_ns())};
      ORDEAL_TRY(pass.play(static_cast<std::int64_t>((seconds - measured.seconds) * kSecond), measured));
    }
  }
  return measured;
}

}  // namespace ordeal::load
