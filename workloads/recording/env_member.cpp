#include "workloads/recording/env_member.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "workloads/recording/record_fetched.h"
#include "workloads/recording/recorded_producer.h"

namespace ordeal::workload {

using client::CommitReport;
using client::GroupEvent;
using env::Task;
using history::Type;

namespace {

constexpr Duration kLastCommit = 3s;  // the others wait for it

history::Membership recorded(const client::GroupIdentity& who) {
  return {who.group_id, who.member_id, who.instance_id.value_or(""), who.generation};
}

}  // namespace

EnvMember::EnvMember(client::NativeCluster& cluster, const LogConfig& config, std::uint16_t process, history::Recorder& recorder,
                     Progress& progress, client::SubscriberOptions options)
    : cluster_(cluster),
      process_(process),
      recorder_(recorder),
      progress_(progress),
      run_hash_(history::run_hash(config.run_id)),
      stable_(options.require_stable),
      subscriber_(
          cluster, std::move(options), [this](GroupEvent event) { return on_rebalance(std::move(event)); },
          [this](const GroupEvent& event) { on_event(event); }) {
  const std::vector<TopicPartition> objects = config.objects();
  for (std::size_t i = 0; i < objects.size(); ++i) object_of_[objects[i]] = static_cast<std::uint16_t>(i);
}

Task<> EnvMember::on_rebalance(GroupEvent event) {
  if (!commits_when_revoked_ || event.kind != GroupEvent::Kind::revoked) co_return;
  client::Offsets last;
  for (const auto& [tp, at] : subscriber_.positions())
    if (std::ranges::find(event.partitions, tp) != event.partitions.end()) last.emplace(tp, at);
  const Instant deadline = now() + kLastCommit;
  (void)co_await commit(std::move(last), deadline);
}

void EnvMember::on_event(const GroupEvent& event) {
  const history::Membership who = recorded(event.who);
  switch (event.kind) {
    case GroupEvent::Kind::joining:
      if (!std::exchange(joining_, true)) recorder_.join_invoke(event.at, process_, who);
      return;
    case GroupEvent::Kind::assigned:
      if (std::exchange(joining_, false)) recorder_.join_ok(event.at, process_, who);
      last_name_ = event.who;
      for (const TopicPartition& tp : event.partitions) recorder_.gain(event.at, process_, object(tp), who);
      return;
    case GroupEvent::Kind::revoked:
    case GroupEvent::Kind::lost:
      for (const TopicPartition& tp : event.partitions)
        recorder_.lose(event.at, process_, object(tp), who, event.kind == GroupEvent::Kind::revoked);
      return;
    case GroupEvent::Kind::failed:
      if (std::exchange(joining_, false))
        recorder_.join_failed(event.at, process_, Type::info, error_of({event.error, event.text}));
      return;
    case GroupEvent::Kind::fenced:
    case GroupEvent::Kind::expelled:
      recorder_.note(fmt::format("process {} is out of its generation: {}", process_, event.error));
      return;
    case GroupEvent::Kind::joined:
    case GroupEvent::Kind::left:
      return;
  }
}

// A changed position orders nothing before it.
void EnvMember::record_event(const client::ConsumerEvent& event) {
  recorder_.note(fmt::format("process {}: {} at {}: {}", process_, event.tp.to_string(), event.position, event.text));
  if (event.kind == client::ConsumerEvent::Kind::error) return;
  recorder_.assign(now(), process_, object(event.tp), event.offset);
}

Task<std::vector<Taken>> EnvMember::poll(Instant deadline, std::int64_t txn) {
  recorder_.poll_invoke(now(), process_, txn);
  client::GroupPolled polled = co_await subscriber_.poll(deadline);
  const Instant ended = now();
  std::vector<Taken> taken;
  for (const client::Fetched& chunk : polled.chunks) {
    const ReadBy by{process_, object(chunk.tp), run_hash_};
    const std::vector<Taken> of_chunk = record_fetched(recorder_, ended, by, chunk, cluster_.switches());
    taken.insert(taken.end(), of_chunk.begin(), of_chunk.end());
  }
  recorder_.poll_done(ended, process_, Type::ok, static_cast<std::int64_t>(taken.size()));
  for (const client::ConsumerEvent& event : polled.events) record_event(event);
  records_read_ += taken.size();
  progress_.polls.fetch_add(1, std::memory_order_relaxed);
  progress_.reads.fetch_add(taken.size(), std::memory_order_relaxed);
  co_return taken;
}

Task<bool> EnvMember::commit(client::Offsets next, Instant deadline) {
  const client::GroupIdentity who = subscriber_.group().identity();
  if (!who.is_member()) co_return false;  // thrown out since: what it would commit now is in nobody's name
  bool done = co_await commit_as(who, std::move(next), deadline);
  co_return done;
}

Task<bool> EnvMember::commit_positions(Instant deadline) {
  bool done = co_await commit(subscriber_.positions(), deadline);
  co_return done;
}

Task<bool> EnvMember::commit_as(client::GroupIdentity who, client::Offsets next, Instant deadline) {
  if (next.empty()) co_return true;
  const Instant asked = now();
  for (const auto& [tp, at] : next)
    recorder_.offset_commit_invoke(asked, process_, object(tp), at.offset, recorded(who));
  CommitReport report;
  if (who == subscriber_.group().identity()) {
    report = co_await subscriber_.commit(next, deadline);
  } else {
    report = co_await subscriber_.group().commit_as(std::move(who), next, deadline);
  }
  const Instant ended = now();
  const history::ErrorDetail why = error_of({report.error, report.text});
  for (const auto& [tp, at] : next) {
    const CommitReport::Outcome outcome = report.partitions[tp];
    const Type type = outcome == CommitReport::Outcome::ok     ? Type::ok
                      : outcome == CommitReport::Outcome::fail ? Type::fail
                                                               : Type::info;
    recorder_.offset_commit_done(ended, process_, object(tp), at.offset, type, type == Type::ok ? nullptr : &why);
  }
  co_return report.outcome == CommitReport::Outcome::ok;
}

Task<bool> EnvMember::fetch_committed(std::vector<TopicPartition> partitions, Instant deadline) {
  const Instant asked = now();
  const history::Membership who = recorded(subscriber_.group().identity());
  for (const TopicPartition& tp : partitions)
    recorder_.offset_fetch_invoke(asked, process_, object(tp), who, stable_);
  const auto held = co_await subscriber_.group().committed(partitions, deadline, stable_);
  const Instant ended = now();
  for (const TopicPartition& tp : partitions) {
    if (!held) {
      recorder_.offset_fetch_failed(ended, process_, object(tp), Type::info,
                                    error_of({"OFFSET_FETCH_FAILED", held.error().text}));
      continue;
    }
    const auto found = held->find(tp);
    recorder_.offset_fetch_ok(ended, process_, object(tp), found == held->end() ? kNoOffset : found->second.offset);
  }
  co_return held.has_value();
}

// Each partition begins at the committed offset again, as one that was just given.
void EnvMember::rewind() {
  subscriber_.rewind();
  const client::NativeGroup& group = subscriber_.group();
  for (const TopicPartition& tp : group.owned())
    recorder_.gain(now(), process_, object(tp), recorded(group.identity()));
}

Task<> EnvMember::close(Instant deadline, bool leave) {
  co_await subscriber_.close(deadline, leave);
}

}  // namespace ordeal::workload
