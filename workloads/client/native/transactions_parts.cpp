// What becomes part of a transaction: partitions and a group's offsets.
#include <fmt/format.h>

#include <algorithm>

#include "broker/base/mark.h"
#include "broker/wire/error_codes.h"
#include "workloads/client/native/transactions.h"

namespace ordeal::client {

using env::Task;
using wire::ErrorCode;

namespace {

// The previous transaction of this id is still being completed: the answer changes soon.
constexpr Duration kConcurrentPause = 20ms;

wire::TxnOffsetCommitRequest make_offsets(const Offsets& offsets, const GroupIdentity& who) {
  wire::TxnOffsetCommitRequest request;
  request.group_id = who.group_id;
  request.generation_id = who.generation;
  request.member_id = who.member_id;
  request.group_instance_id = who.instance_id;
  put_offsets(request, offsets);
  return request;
}

}  // namespace

// One task at a time asks for whatever send() has met since the last request.
Task<> NativeTransactions::run_adds() {
  while (!wanted_.empty() && !gate_.closing() && (state_ == State::open || state_ == State::flushing)) {
    bool done = co_await add_once();
    if (!done) co_await gate_.sleep_for(options_.retry_backoff);
  }
  adding_ = false;
  changed_.notify_all();
}

// The bug of librdkafka before 1.8.2: the coordinator ends what was open, and what follows is another transaction, but
// its owner goes on as if it were one.
Task<> NativeTransactions::reinit() {
  producer_.hold();
  while (producer_.in_flight() > 0 && !gate_.closing()) co_await gate_.sleep_for(5ms);
  TxnReport asked = co_await ask_identity(now() + options_.transaction_timeout, true);
  if (asked.ok()) {
    bump_needed_ = false;
    wanted_.insert(added_.begin(), added_.end());
    added_.clear();
  }
  co_await run_adds();
}

Task<bool> NativeTransactions::add_once() {
  const std::set<TopicPartition> asked = wanted_;
  wire::AddPartitionsToTxnRequest request;
  request.v3_and_below_transactional_id = options_.transactional_id;
  request.v3_and_below_producer_id = producer_.producer_id();
  request.v3_and_below_producer_epoch = producer_.producer_epoch();
  for (const TopicPartition& tp : asked) {
    auto& topics = request.v3_and_below_topics;
    if (topics.empty() || topics.back().name != tp.topic) topics.emplace_back().name = tp.topic;
    topics.back().partitions.push_back(tp.partition);
  }
  auto answer = co_await coordinator_.call(std::move(request), until(kForever), 3);
  started_ = started_ || answer.sent;
  if (!answer.body) {
    if (answer.sent) bump_needed_ = true;  // a late copy must not open a transaction that nobody knows of
    co_return false;
  }
  bool all = true;
  bool concurrent = false;
  for (const auto& topic : answer.body->results_by_topic_v3_and_below) {
    for (const auto& result : topic.results_by_partition) {
      const ErrorCode error = result.partition_error_code;
      const TopicPartition tp{topic.name, result.partition_index};
      const TxnSeverity severity = severity_of(error);
      if (error == ErrorCode::none) {
        surely_started_ = true;
        wanted_.erase(tp);
        added_.insert(tp);
        producer_.admit(tp);
        continue;
      }
      all = false;
      concurrent = concurrent || error == ErrorCode::concurrent_transactions;
      coordinator_.forget_if_moved(error, answer.node);
      if (severity == TxnSeverity::retriable || error == ErrorCode::operation_not_attempted) continue;
      fall(severity, std::string(wire::error_name(error)), "AddPartitionsToTxn " + tp.to_string());
    }
  }
  if (concurrent) {
    co_await gate_.sleep_for(kConcurrentPause);
    co_return true;
  }
  co_return all;
}

Task<> NativeTransactions::await_adds(Instant deadline) {
  while (adding_ && now() < deadline) co_await changed_.wait(deadline);
}

// Version 1: the transaction must know of the group before its coordinator is told anything.
Task<bool> NativeTransactions::add_group(std::string group_id, TxnReport* report, Instant deadline) {
  while (!gate_.closing() && state_ == State::open) {
    wire::AddOffsetsToTxnRequest request;
    request.transactional_id = options_.transactional_id;
    request.producer_id = producer_.producer_id();
    request.producer_epoch = producer_.producer_epoch();
    request.group_id = group_id;
    auto answer = co_await coordinator_.call(std::move(request), until(deadline), 3);
    started_ = started_ || answer.sent;
    if (answer.body) {
      const ErrorCode error = answer.body->error_code;
      if (error == ErrorCode::none) {
        surely_started_ = true;
        added_groups_.insert(group_id);
        co_return true;
      }
      report->error = wire::error_name(error);
      coordinator_.forget_if_moved(error, answer.node);
      const TxnSeverity severity = severity_of(error);
      if (severity != TxnSeverity::retriable) {
        fall(severity, report->error, "AddOffsetsToTxn " + group_id);
        co_return false;
      }
    } else {
      report->error = errc_name(answer.error.code);
      if (answer.sent) bump_needed_ = true;
    }
    if (now() + options_.retry_backoff >= deadline) break;
    co_await gate_.sleep_for(options_.retry_backoff);
  }
  co_return false;
}

Task<TxnReport> NativeTransactions::send_offsets(Offsets offsets, GroupIdentity who, Instant deadline) {
  TxnReport sent = report();
  if (state_ != State::open) co_return stopped(sent);
  if (version_ < 2 && !added_groups_.contains(who.group_id)) {
    bool added = co_await add_group(who.group_id, &sent, deadline);
    if (!added) {
      fall(TxnSeverity::abortable, sent.error.empty() ? "_TIMED_OUT" : sent.error, "AddOffsetsToTxn " + who.group_id);
      co_return stopped(sent);
    }
  }
  auto& group = groups_[who.group_id];
  if (!group) {
    group = std::make_unique<NativeCoordinator>(cluster_, NativeCoordinator::Kind::group, who.group_id);
  }
  NativeCoordinator* const coordinator = group.get();
  while (!offsets.empty() && state_ == State::open && !gate_.closing()) {
    wire::TxnOffsetCommitRequest request = make_offsets(offsets, who);
    request.transactional_id = options_.transactional_id;
    request.producer_id = producer_.producer_id();
    request.producer_epoch = producer_.producer_epoch();
    auto answer = co_await coordinator->call(std::move(request), until(deadline), version_ >= 2 ? 5 : 4);
    if (answer.sent) {
      ++sent.attempts;
      started_ = true;
    }
    if (answer.body) {
      for (const auto& topic : answer.body->topics) {
        for (const auto& partition : topic.partitions) {
          const ErrorCode error = partition.error_code;
          if (error == ErrorCode::none) {
            offsets.erase(TopicPartition{topic.name, partition.partition_index});
            surely_started_ = true;
            continue;
          }
          sent.error = wire::error_name(error);
          coordinator->forget_if_moved(error, answer.node);
          const TxnSeverity severity = severity_of(error);
          if (severity != TxnSeverity::retriable) fall(severity, sent.error, "TxnOffsetCommit " + who.group_id);
        }
      }
    } else {
      sent.error = errc_name(answer.error.code);
      sent.text = answer.error.text;
      if (answer.sent) ++sent.lost_attempts;
    }
    if (offsets.empty() || state_ != State::open || now() + options_.retry_backoff >= deadline) break;
    co_await gate_.sleep_for(options_.retry_backoff);
  }
  if (offsets.empty() && state_ == State::open) {
    sent.outcome = TxnReport::Outcome::ok;
    sent.error.clear();
    co_return sent;
  }
  // Some may be in, so this transaction must not be committed.
  ORDEAL_MARK("client.txn_offsets_failed");
  fall(TxnSeverity::abortable, sent.error.empty() ? "_TIMED_OUT" : sent.error, "TxnOffsetCommit " + who.group_id);
  co_return stopped(sent);
}

}  // namespace ordeal::client
