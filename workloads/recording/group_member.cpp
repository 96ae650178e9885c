#include "workloads/recording/group_member.h"

#include <fmt/format.h>

#include <map>
#include <utility>

#include "workloads/recording/recorded_producer.h"

namespace ordeal::workload {

using client::Rebalance;
using history::Type;

Taken record_read(history::Recorder& recorder, std::uint64_t run_hash, Instant now, std::uint16_t process, const client::Received& received) {
  const auto object = static_cast<std::uint16_t>(received.object);
  const history::Decoded decoded = history::decode_payload(run_hash, received.value);
  if (const auto* value = std::get_if<history::PayloadValue>(&decoded)) {
    recorder.read(now, process, object, received.offset, value->id, received.leader_epoch);
    return {object, received.offset, value->id};
  }
  recorder.read_foreign(now, process, object, received.offset, std::get<history::PayloadForeign>(decoded).describe(received.value));
  return {object, received.offset, history::kForeignValue};
}

GroupMember::GroupMember(history::Recorder& recorder, Progress& progress, std::uint16_t process,
                         std::vector<TopicPartition> table)
    : recorder_(recorder),
      progress_(progress),
      process_(process),
      table_(std::move(table)),
      run_hash_(history::run_hash(recorder.header().run_id)) {}

GroupMember::~GroupMember() = default;

history::Membership GroupMember::recorded(const client::Membership& who) const {
  history::Membership membership = membership_of(who, settings_.group, settings_.instance);
  membership.consumer_protocol = settings_.consumer_protocol;
  return membership;
}

Status GroupMember::open(client::ClientFamily& family, const client::GroupSettings& settings) {
  settings_ = settings;
  time_ = &family.time();
  auto made = family.member(settings, table_, [this](const Rebalance& rebalance) { on_rebalance(rebalance); });
  if (!made) return fail(made.error());
  consumer_ = std::move(*made);
  return {};
}

Status GroupMember::subscribe(const std::vector<std::string>& topics) {
  subscribed_ = true;
  if (!std::exchange(joining_, true)) recorder_.join_invoke(time_->now(), process_, recorded({}));
  return consumer_->subscribe(topics);
}

Status GroupMember::assign(const std::vector<client::Position>& positions) {
  owned_.clear();
  lost_.clear();
  const Instant now = time_->now();
  for (const client::Position& position : positions) {
    recorder_.assign(now, process_, static_cast<std::uint16_t>(position.object),
                     position.offset == client::kFromStart ? 0 : position.offset);
    owned_.insert(position.object);
  }
  return consumer_->assign(positions);
}

void GroupMember::on_rebalance(const Rebalance& rebalance) {
  ++rebalances_;
  const Instant now = time_->now();
  const history::Membership who = recorded(rebalance.membership);
  if (rebalance.kind == Rebalance::Kind::assigned) {
    if (std::exchange(joining_, false)) recorder_.join_ok(now, process_, who);
    for (const std::size_t object : rebalance.objects) {
      owned_.insert(object);
      recorder_.gain(now, process_, static_cast<std::uint16_t>(object), who);
    }
    // A cooperative member keeps what it has while it joins again, which it does not tell beforehand.
    if (settings_.assignor != "cooperative-sticky" && !settings_.consumer_protocol) return;
  } else {
    for (const std::size_t object : rebalance.objects) {
      owned_.erase(object);
      lost_.erase(object);
      recorder_.lose(now, process_, static_cast<std::uint16_t>(object), who,
                     rebalance.kind == Rebalance::Kind::revoked);
    }
  }
  if (!std::exchange(joining_, true)) recorder_.join_invoke(now, process_, who);
}

// Before a poll: by then what was read last is committed, or was taken back.
void GroupMember::find_positions() {
  constexpr int kAskMs = 1000;
  constexpr Duration kLongestLost = 10s;
  if (lost_.empty()) {
    lost_at_ = time_->now();
    return;
  }
  gave_up_ = time_->now() - lost_at_ > kLongestLost;
  const std::vector<std::size_t> asked(lost_.begin(), lost_.end());
  std::vector<client::Position> found;
  if (subscribed_) {
    auto held = consumer_->committed(asked, kAskMs);
    if (!held) return;  // asked again before the next poll
    found = std::move(*held);
  } else {
    for (const std::size_t object : asked) found.push_back({object, kNoOffset});
  }
  for (const client::Position& position : found) {
    const auto beyond = beyond_.find(position.object);
    const bool known = position.offset >= 0 && (beyond == beyond_.end() || beyond->second != position.offset);
    if (!consumer_->seek({position.object, known ? position.offset : client::kFromStart})) continue;
    tried_[position.object] = position.offset;
    recorder_.assign(time_->now(), process_, static_cast<std::uint16_t>(position.object),
                     known ? position.offset : 0);
    lost_.erase(position.object);
  }
}

std::vector<Taken> GroupMember::poll(int timeout_ms, std::size_t max, std::int64_t txn) {
  std::vector<Taken> taken;
  find_positions();
  recorder_.poll_invoke(time_->now(), process_, txn);
  const client::ConsumedBatch batch = consumer_->poll(timeout_ms, max);
  who_ = consumer_->membership();
  const Instant now = time_->now();
  for (const client::Received& received : batch.records) {
    tried_.erase(received.object);
    taken.push_back(record_read(recorder_, run_hash_, now, process_, received));
  }
  // A successor with its instance id is the one reason for which a member of a consumer group may be finished.
  if (const auto fatal = consumer_->fatal_error(); fatal && settings_.consumer_protocol && fatal->text != "FENCED_INSTANCE_ID")
    progress_.was_not_served(fmt::format("{} was permanently rejected: {}", settings_.client_id, fatal->text));
  recorder_.poll_done(time_->now(), process_, Type::ok, static_cast<std::int64_t>(batch.records.size()));
  for (const client::ConsumeError& error : batch.errors) {
    recorder_.note(fmt::format("process {}: {}: {}", process_, error.error, error.text));
    // librdkafka then keeps its assignment but never fetches from it, so the member has to be replaced.
    gave_up_ |= error.text.starts_with("Failed to fetch committed offsets");
    const bool lost = error.error == "OFFSET_OUT_OF_RANGE" || error.error == "_AUTO_OFFSET_RESET";
    if (!lost || !error.object || !owned_.contains(*error.object)) continue;
    lost_.insert(*error.object);
    if (const auto tried = tried_.find(*error.object); tried != tried_.end()) beyond_[tried->first] = tried->second;
  }
  for (const client::Position& position : batch.moved) {
    lost_.erase(position.object);  // the client has reset the position itself
    recorder_.assign(time_->now(), process_, static_cast<std::uint16_t>(position.object), position.offset);
  }
  progress_.reads.fetch_add(batch.records.size(), std::memory_order_relaxed);
  if (!batch.records.empty() && !std::exchange(seen_record_, true)) progress_.connected.fetch_add(1);
  return taken;
}

bool GroupMember::commit(const std::vector<client::Position>& next) {
  who_ = consumer_->membership();
  if (!joined()) return false;  // it was thrown out since: what it would commit now is in nobody's name
  return commit_as(who_, next, [&] {
    client::CallResult result = consumer_->commit(next);
    const client::Membership after = consumer_->membership();
    if (result.ok() && (after.generation != who_.generation || after.member != who_.member))
      result = {"_MEMBERSHIP_CHANGED", "acknowledged, but the membership changed during the request"};
    return result;
  });
}

bool GroupMember::commit_as(const client::Membership& who, const std::vector<client::Position>& next,
                            const std::function<client::CallResult()>& send) {
  const Instant asked = time_->now();
  for (const client::Position& position : next)
    recorder_.offset_commit_invoke(asked, process_, static_cast<std::uint16_t>(position.object), position.offset,
                                   recorded(who));
  const client::CallResult result = send();
  const history::ErrorDetail why = error_of(result);
  const Instant now = time_->now();
  for (const client::Position& position : next)
    recorder_.offset_commit_done(now, process_, static_cast<std::uint16_t>(position.object), position.offset,
                                 result.ok() ? Type::ok : result.refused ? Type::fail : Type::info, result.ok() ? nullptr : &why);
  if (result.ok()) progress_.member_commits.fetch_add(1, std::memory_order_relaxed);
  return result.ok();
}

bool GroupMember::fetch_committed(const std::vector<std::size_t>& objects, int timeout_ms) {
  const Instant asked = time_->now();
  const bool stable = settings_.isolation == "read_committed";
  for (const std::size_t object : objects)
    recorder_.offset_fetch_invoke(asked, process_, static_cast<std::uint16_t>(object), recorded(who_), stable);
  const auto held = consumer_->committed(objects, timeout_ms);
  const Instant now = time_->now();
  for (std::size_t i = 0; i < objects.size(); ++i) {
    const auto object = static_cast<std::uint16_t>(objects[i]);
    if (held)
      recorder_.offset_fetch_ok(now, process_, object, (*held)[i].offset);
    else
      recorder_.offset_fetch_failed(now, process_, object, Type::info,
                                    error_of({"OFFSET_FETCH_FAILED", held.error().text}));
  }
  return held.has_value();
}

bool GroupMember::rewind(const std::vector<client::Position>& to) {
  for (const client::Position& position : to) {
    const Status sought = consumer_->seek(position);
    if (!sought) {
      recorder_.note(fmt::format("process {}: {}", process_, sought.error().text));
      return false;
    }
    recorder_.assign(time_->now(), process_, static_cast<std::uint16_t>(position.object), position.offset);
  }
  return true;
}

void GroupMember::regain() {
  for (const std::size_t object : owned_)
    recorder_.gain(time_->now(), process_, static_cast<std::uint16_t>(object), recorded(consumer_->membership()));
}

void GroupMember::leave() {
  const client::CallResult left = consumer_->leave();
  if (!left.ok()) recorder_.note(fmt::format("process {} did not leave: {}: {}", process_, left.error, left.text));
}

std::vector<client::Position> positions_after(const std::vector<Taken>& records) {
  std::map<std::uint16_t, Offset> last;
  for (const Taken& record : records) last[record.object] = record.offset;
  std::vector<client::Position> next;
  for (const auto& [object, offset] : last) next.push_back({object, offset + 1});
  return next;
}

std::vector<client::Position> positions_of(const std::vector<Taken>& records) {
  std::map<std::uint16_t, Offset> first;
  for (const Taken& record : records) first.emplace(record.object, record.offset);
  std::vector<client::Position> start;
  for (const auto& [object, offset] : first) start.push_back({object, offset});
  return start;
}

}  // namespace ordeal::workload
