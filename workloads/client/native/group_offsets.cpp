// Offsets committed and read in the name of a group.
#include <fmt/format.h>

#include <algorithm>

#include "broker/base/mark.h"
#include "broker/wire/error_codes.h"
#include "broker/wire/messages/group_offsets.h"
#include "workloads/client/native/group.h"

namespace ordeal::client {

using env::Task;
using wire::ErrorCode;

namespace {

// Refused before anything was written. Other errors may come after the append: a coordinator that loses its partition
// while a commit waits there says NOT_COORDINATOR, and the commit may yet stand.
bool surely_without_effect(ErrorCode error) {
  switch (error) {
    case ErrorCode::illegal_generation:
    case ErrorCode::stale_member_epoch:
    case ErrorCode::unknown_member_id:
    case ErrorCode::fenced_instance_id:
    case ErrorCode::rebalance_in_progress:
    case ErrorCode::coordinator_load_in_progress:
    case ErrorCode::invalid_group_id:
    case ErrorCode::offset_metadata_too_large:
    case ErrorCode::invalid_commit_offset_size:
    case ErrorCode::unknown_topic_or_partition:
    case ErrorCode::topic_authorization_failed:
    case ErrorCode::group_authorization_failed:
    case ErrorCode::unsupported_version:
    case ErrorCode::invalid_request:
      return true;
    default:
      return false;
  }
}

wire::OffsetCommitRequest make_commit(const GroupIdentity& who, const Offsets& offsets) {
  wire::OffsetCommitRequest request;
  request.group_id = who.group_id;
  request.generation_id_or_member_epoch = who.generation;
  request.member_id = who.member_id;
  request.group_instance_id = who.instance_id;
  put_offsets(request, offsets);
  return request;
}

// What is still open of one commit.
struct Attempted {
  Offsets open;
  std::set<TopicPartition> doubtful;  // some attempt may have taken effect, or may yet
};

// True: something is worth another try.
bool take_commit(CommitReport& report, Attempted& attempted, const wire::OffsetCommitResponse& reply) {
  bool again = false;
  Offsets unanswered = attempted.open;
  for (const auto& topic : reply.topics) {
    for (const auto& partition : topic.partitions) {
      const TopicPartition tp{topic.name, partition.partition_index};
      unanswered.erase(tp);
      if (!attempted.open.contains(tp)) continue;
      const ErrorCode error = partition.error_code;
      if (error == ErrorCode::none) {
        report.partitions[tp] = CommitReport::Outcome::ok;
        attempted.open.erase(tp);
        continue;
      }
      report.error = wire::error_name(error);
      if (!surely_without_effect(error)) attempted.doubtful.insert(tp);
      if (wire::is_retriable(error)) {
        again = true;
        continue;
      }
      const bool doubtful = attempted.doubtful.contains(tp);
      report.partitions[tp] = doubtful ? CommitReport::Outcome::unknown : CommitReport::Outcome::fail;
      attempted.open.erase(tp);
    }
  }
  for (const auto& [tp, offset] : unanswered) attempted.doubtful.insert(tp);
  return again;
}

void judge(CommitReport& report, const Attempted& attempted) {
  for (const auto& [tp, offset] : attempted.open) {
    const bool doubtful = attempted.doubtful.contains(tp);
    report.partitions[tp] = doubtful ? CommitReport::Outcome::unknown : CommitReport::Outcome::fail;
  }
  const auto all = [&](CommitReport::Outcome outcome) {
    return std::ranges::all_of(report.partitions, [&](const auto& entry) { return entry.second == outcome; });
  };
  report.outcome = all(CommitReport::Outcome::ok)     ? CommitReport::Outcome::ok
                   : all(CommitReport::Outcome::fail) ? CommitReport::Outcome::fail
                                                      : CommitReport::Outcome::unknown;
  if (report.outcome == CommitReport::Outcome::ok) report.error.clear();
}

}  // namespace

Task<CommitReport> NativeGroup::commit(Offsets offsets, Instant deadline) {
  if (!may_commit() || lost_) {
    CommitReport refused;
    refused.outcome = CommitReport::Outcome::fail;
    refused.who = identity_;
    refused.error = stage_ == Stage::outside || lost_ ? "_NOT_A_MEMBER" : "_REBALANCE_IN_PROGRESS";
    for (const auto& [tp, offset] : offsets) refused.partitions[tp] = CommitReport::Outcome::fail;
    co_return refused;
  }
  CommitReport report = co_await commit_as(identity_, std::move(offsets), deadline);
  // The refusal is about this generation only if it is still ours (KAFKA-9823).
  // With the consumer protocol the next heartbeat tells what became of the member.
  if (report.who == identity_ && stage_ == Stage::stable && !options_.consumer_protocol) {
    if (report.error == "UNKNOWN_MEMBER_ID" || report.error == "ILLEGAL_GENERATION") {
      put_out(report.error == "UNKNOWN_MEMBER_ID" ? ErrorCode::unknown_member_id : ErrorCode::illegal_generation,
              report.error == "UNKNOWN_MEMBER_ID");
    } else if (report.error == "FENCED_INSTANCE_ID") {
      fail_for_ever(ErrorCode::fenced_instance_id);
    } else if (report.error == "REBALANCE_IN_PROGRESS" && !std::exchange(rejoin_, true)) {
      note_change();
    }
  }
  co_return report;
}

Task<CommitReport> NativeGroup::commit_as(GroupIdentity who, Offsets offsets, Instant deadline) {
  CommitReport report;
  report.who = std::move(who);
  Attempted attempted{std::move(offsets), {}};
  while (!attempted.open.empty() && !gate_.closing()) {
    wire::OffsetCommitRequest request = make_commit(report.who, attempted.open);
    auto answer = co_await coordinator_.call(std::move(request), until(deadline), 9);  // 10 has ids instead of names
    if (answer.sent) ++report.attempts;
    bool again = true;
    if (answer.body) {
      again = take_commit(report, attempted, *answer.body);
      if (again && report.error != "COORDINATOR_LOAD_IN_PROGRESS") coordinator_.forget(answer.node);
    } else {
      report.error = errc_name(answer.error.code);
      report.text = answer.error.text;
      if (answer.sent) {
        ORDEAL_MARK("client.group_commit_lost");
        ++report.lost_attempts;
        for (const auto& [tp, offset] : attempted.open) attempted.doubtful.insert(tp);
      }
    }
    if (!again || now() + options_.retry_backoff >= deadline) break;
    co_await gate_.sleep_for(options_.retry_backoff);
  }
  judge(report, attempted);
  co_return report;
}

Task<Result<Offsets>> NativeGroup::committed(std::vector<TopicPartition> partitions, Instant deadline,
                                             bool require_stable) {
  Error last{Errc::timed_out, "OffsetFetch: the request timed out"};
  std::ranges::sort(partitions);
  while (!gate_.closing()) {
    wire::OffsetFetchRequest request;
    request.group_id = options_.group_id;
    request.require_stable = require_stable;
    auto& topics = request.topics.emplace();
    for (const TopicPartition& tp : partitions) {
      if (topics.empty() || topics.back().name != tp.topic) topics.emplace_back().name = tp.topic;
      topics.back().partition_indexes.push_back(tp.partition);
    }
    auto answer = co_await coordinator_.call(std::move(request), until(deadline), 7);  // 8 asks about many groups
    ErrorCode error = ErrorCode::none;
    if (answer.body) {
      error = answer.body->error_code;
      Offsets found;
      for (const auto& topic : answer.body->topics) {
        for (const auto& partition : topic.partitions) {
          if (partition.error_code != ErrorCode::none) error = partition.error_code;
          found[{topic.name, partition.partition_index}] = {partition.committed_offset,
                                                            partition.committed_leader_epoch};
        }
      }
      if (error == ErrorCode::none) co_return found;
      last = {Errc::refused, fmt::format("{}: OffsetFetch of {}", wire::error_name(error), options_.group_id)};
      if (!wire::is_retriable(error)) co_return fail(last);
      if (error == ErrorCode::unstable_offset_commit) ORDEAL_MARK("client.group_offset_unstable");
      coordinator_.forget_if_moved(error, answer.node);
    } else {
      last = answer.error;
    }
    if (now() + options_.retry_backoff >= deadline) break;
    co_await gate_.sleep_for(options_.retry_backoff);
  }
  co_return fail(last);
}

}  // namespace ordeal::client
