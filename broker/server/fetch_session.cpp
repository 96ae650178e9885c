#include "broker/server/fetch_session.h"

#include <limits>
#include <tuple>
#include <utility>

#include "broker/base/check.h"
#include "broker/base/mark.h"

namespace ordeal::server {
namespace {

using wire::ErrorCode;
using PartitionData = wire::FetchResponse::PartitionData;

constexpr std::int16_t kSessionsSince = 7;
constexpr std::int16_t kTopicIdsSince = 13;
constexpr std::int32_t kNoSession = 0;
constexpr std::int32_t kInitialEpoch = 0;
constexpr std::int32_t kFinalEpoch = -1;

std::int32_t next_epoch(std::int32_t epoch) {
  return epoch == std::numeric_limits<std::int32_t>::max() ? 1 : epoch + 1;
}

bool has_records(const PartitionData& answer) { return answer.records && !answer.records->view.empty(); }

std::vector<FetchSessions::Wanted> flatten(const wire::FetchRequest& request) {
  std::vector<FetchSessions::Wanted> all;
  for (const auto& topic : request.topics) {
    for (const auto& part : topic.partitions) all.push_back({topic.topic, topic.topic_id, part});
  }
  return all;
}

}  // namespace

FetchSessions::Plan FetchSessions::begin(const wire::FetchRequest& request, std::int16_t version, bool privileged,
                                         Instant now) {
  Plan plan;
  plan.privileged = privileged;
  plan.by_id = version >= kTopicIdsSince;
  if (version < kSessionsSince) {
    plan.partitions = flatten(request);
    return plan;
  }
  const bool full = request.session_epoch == kInitialEpoch || request.session_epoch == kFinalEpoch;
  return full ? begin_full(request, std::move(plan)) : begin_incremental(request, std::move(plan), now);
}

FetchSessions::Plan FetchSessions::begin_full(const wire::FetchRequest& request, Plan plan) {
  if (request.session_id != kNoSession && find(request.session_id, plan.privileged) != nullptr) {
    ORDEAL_MARK("fetch_session.closed_by_client");
    sessions_.erase(request.session_id);
  }
  plan.opens = request.session_epoch == kInitialEpoch;
  if (plan.opens) plan.watch = std::make_shared<replica::IdleWatch>();
  plan.partitions = flatten(request);
  return plan;
}

FetchSessions::Plan FetchSessions::begin_incremental(const wire::FetchRequest& request, Plan plan, Instant now) {
  Session* session = find(request.session_id, plan.privileged);
  if (session == nullptr) {
    ORDEAL_MARK("fetch_session.not_found");
    plan.error = ErrorCode::fetch_session_id_not_found;
    return plan;
  }
  if (session->epoch != request.session_epoch) {
    ORDEAL_MARK("fetch_session.wrong_epoch");
    plan.error = ErrorCode::invalid_fetch_session_epoch;
    return plan;
  }
  if (session->by_id != plan.by_id) {
    ORDEAL_MARK("fetch_session.topic_ids_changed");
    plan.error = ErrorCode::fetch_session_topic_id_error;
    return plan;
  }
  for (Wanted& wanted : flatten(request)) put(*session, std::move(wanted));
  for (const auto& topic : request.forgotten_topics_data) forget(*session, topic);
  plan.incremental = true;
  if (session->entries.empty()) {
    ORDEAL_MARK("fetch_session.emptied");
    sessions_.erase(request.session_id);
    return plan;
  }
  session->last_used = now;
  session->epoch = next_epoch(session->epoch);
  plan.session_id = request.session_id;
  plan.next_epoch = session->epoch;
  plan.partitions.reserve(session->by_turn.size());
  for (const auto& [turn, entry] : session->by_turn) plan.partitions.push_back(entry->wanted);
  plan.watch = session->watch;
  resume(plan);
  return plan;
}

std::span<const FetchSessions::Wanted> FetchSessions::resume(Plan& plan) {
  Session* session = find(plan.session_id, plan.privileged);
  if (session == nullptr || session->epoch != plan.next_epoch || session->watch != plan.watch) return {};
  const std::size_t first = plan.partitions.size();
  for (auto& [topic, topic_id, partition] : std::exchange(session->watch->changed, {})) {
    const auto entry = session->entries.find(plan.by_id ? Key{"", topic_id, partition} : Key{topic, {}, partition});
    if (entry == session->entries.end() || entry->second.turn != kIdle) continue;
    set_turn(*session, entry->second, ++session->last_turn);
    plan.partitions.push_back(entry->second.wanted);
  }
  return std::span(plan.partitions).subspan(first);
}

void FetchSessions::set_turn(Session& session, Entry& entry, std::uint64_t turn) {
  session.by_turn.erase(std::exchange(entry.turn, turn));
  if (turn != kIdle) session.by_turn.emplace_hint(session.by_turn.end(), turn, &entry);
}

wire::FetchResponse FetchSessions::finish(const Plan& plan, std::vector<PartitionData> answers, Instant now,
                                          std::uint64_t drawn) {
  ORDEAL_CHECK(plan.error == ErrorCode::none && answers.size() == plan.partitions.size());
  wire::FetchResponse response;
  if (plan.opens) open(plan, answers, now, drawn, response);
  if (!plan.incremental) {
    for (std::size_t i = 0; i < answers.size(); ++i) add(response, plan.partitions[i], std::move(answers[i]));
    return response;
  }
  if (plan.session_id == kNoSession) return response;  // the request emptied its session
  Session* session = find(plan.session_id, plan.privileged);
  if (session == nullptr || session->epoch != plan.next_epoch) {
    ORDEAL_MARK("fetch_session.overtaken");
    response.error_code =
        session == nullptr ? ErrorCode::fetch_session_id_not_found : ErrorCode::invalid_fetch_session_epoch;
    return response;
  }
  response.session_id = plan.session_id;
  for (std::size_t i = 0; i < answers.size(); ++i) {
    const auto entry = session->entries.find(key_of(plan.partitions[i]));
    ORDEAL_CHECK(entry != session->entries.end(), "a session in epoch {} lost a partition meanwhile", plan.next_epoch);
    if (plan.partitions[i].idle) set_turn(*session, entry->second, kIdle);
    if (!note(entry->second, answers[i])) continue;
    if (has_records(answers[i])) set_turn(*session, entry->second, ++session->last_turn);
    add(response, plan.partitions[i], std::move(answers[i]));
  }
  return response;
}

// Remembers what the other side knows once it has this answer; false: it knows all of it.
bool FetchSessions::note(Entry& entry, const PartitionData& answer) {
  bool news = has_records(answer) || answer.preferred_read_replica != -1;
  // A follower that must truncate ignores the offsets in this response, so the next one repeats them.
  if (answer.error_code != ErrorCode::none || answer.diverging_epoch.epoch != kNoEpoch) {
    entry.told_high_watermark = kNoOffset;
    return true;
  }
  news = news || answer.high_watermark != entry.told_high_watermark || answer.log_start_offset != entry.told_log_start;
  entry.told_high_watermark = answer.high_watermark;
  entry.told_log_start = answer.log_start_offset;
  return news;
}

void FetchSessions::open(const Plan& plan, const std::vector<PartitionData>& answers, Instant now, std::uint64_t drawn,
                         wire::FetchResponse& response) {
  if (plan.partitions.empty() || !make_room(plan.privileged, plan.partitions.size(), now)) return;
  auto id = static_cast<std::int32_t>(1 + drawn % kLastId);
  while (sessions_.contains(id)) id = id % kLastId + 1;
  Session& session = sessions_[id];
  session.privileged = plan.privileged;
  session.by_id = plan.by_id;
  session.watch = plan.watch;
  session.created = session.last_used = now;
  for (std::size_t i = 0; i < answers.size(); ++i) {
    Entry& entry = put(session, plan.partitions[i]);
    note(entry, answers[i]);
    if (plan.partitions[i].idle) set_turn(session, entry, kIdle);
  }
  response.session_id = id;
}

bool FetchSessions::make_room(bool privileged, std::size_t partitions, Instant now) {
  if (sessions_.size() < limits_.slots) return true;
  auto idlest = sessions_.end();
  auto victim = sessions_.end();
  const auto worth = [](const Session& session) { return std::tuple(session.privileged, session.entries.size()); };
  for (auto it = sessions_.begin(); it != sessions_.end(); ++it) {
    const Session& session = it->second;
    if (idlest == sessions_.end() || session.last_used < idlest->second.last_used) idlest = it;
    const bool outranked = privileged && !session.privileged;
    if (!outranked && now - session.created <= limits_.min_age) continue;
    if (victim == sessions_.end() || worth(session) < worth(victim->second)) victim = it;
  }
  if (idlest != sessions_.end() && now - idlest->second.last_used > limits_.min_age) {
    ORDEAL_MARK("fetch_session.evicted_idle");
    sessions_.erase(idlest);
    return true;
  }
  if (victim != sessions_.end() && worth(victim->second) < std::tuple(privileged, partitions)) {
    ORDEAL_MARK("fetch_session.evicted_smaller");
    sessions_.erase(victim);
    return true;
  }
  ORDEAL_MARK("fetch_session.no_slot");
  return false;
}

FetchSessions::Session* FetchSessions::find(std::int32_t id, bool privileged) {
  const auto found = sessions_.find(id);
  return found != sessions_.end() && found->second.privileged == privileged ? &found->second : nullptr;
}

FetchSessions::Entry& FetchSessions::put(Session& session, Wanted wanted) {
  Entry& entry = session.entries[key_of(wanted)];
  entry.wanted = std::move(wanted);  // what was told before stays known
  entry.wanted.idle = false;
  if (entry.turn == kIdle) set_turn(session, entry, ++session.last_turn);
  return entry;
}

void FetchSessions::forget(Session& session, const wire::FetchRequest::ForgottenTopic& topic) {
  for (const PartitionId partition : topic.partitions) {
    const auto entry = session.entries.extract(Key{topic.topic, topic.topic_id, partition});
    if (entry) session.by_turn.erase(entry.mapped().turn);
  }
}

void FetchSessions::add(wire::FetchResponse& response, const Wanted& wanted, PartitionData answer) {
  auto& topics = response.responses;
  if (topics.empty() || topics.back().topic != wanted.topic || topics.back().topic_id != wanted.topic_id) {
    topics.emplace_back();
    topics.back().topic = wanted.topic;
    topics.back().topic_id = wanted.topic_id;
  }
  topics.back().partitions.push_back(std::move(answer));
}

}  // namespace ordeal::server
