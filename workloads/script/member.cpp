#include "workloads/script/member.h"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>


namespace ordeal::workload {

using env::Task;

namespace {

constexpr Duration kPoll = 100ms;
constexpr Duration kOrderWithin = 10s;  // of one order

}  // namespace

ScriptedMember::ScriptedMember(Place place, Habits habits)
    : ScriptedClient(std::move(place)),
      habits_(std::move(habits)),
      member_(std::make_unique<EnvMember>(cluster_, place_.workload, next_process(), *recorder_,
                                                    place_.progress, habits_.client)),
      living_(env_.scheduler) {
  member_->commit_when_revoked(habits_.commits);
  living_.spawn(live(), "member");
}

Task<> ScriptedMember::live() {
  while (!living_.closing()) {
    if (!polls_ || member_->subscriber().group().failure()) {
      (void)co_await living_.sleep_for(kPoll);
      continue;
    }
    const std::vector<Taken> taken = co_await member_->poll(in(kPoll));
    if (taken.empty() || !habits_.commits) continue;
    (void)co_await member_->commit_positions(in(3s));  // recorded, however it ends
  }
}

Task<std::string> ScriptedMember::run_commit(client::Offsets next, std::optional<std::int32_t> generation) {
  if (next.empty()) next = member_->subscriber().positions();
  bool done = false;
  if (generation) {
    client::GroupIdentity who = member_->last_name();
    who.generation = *generation;
    done = co_await member_->commit_as(std::move(who), std::move(next), in(kOrderWithin));
  } else {
    done = co_await member_->commit(std::move(next), in(kOrderWithin));
  }
  co_return done ? "ok" : "refused";
}

Task<std::string> ScriptedMember::run_ask() {
  const bool told = co_await member_->fetch_committed(place_.workload.objects(), in(kOrderWithin));
  co_return told ? "ok" : "refused";
}

Task<std::string> ScriptedMember::run_rewind() {
  member_->rewind();
  co_return "ok";
}

Task<std::string> ScriptedMember::run_end(bool leave) {
  if (std::exchange(ended_, true)) co_return "ok";
  if (!leave) cluster_.close();  // nothing more reaches anybody
  co_await living_.close();
  co_await member_->close(in(5s), leave);
  co_return "ok";
}

nlohmann::json ScriptedMember::state() const {
  const client::NativeGroup& group = member_->subscriber().group();
  const client::GroupIdentity who = member_->last_name();
  nlohmann::json state = ScriptedClient::state();
  state["owned"] = group.owned().size();
  state["generation"] = group.identity().generation;
  state["received"] = member_->records_read();
  state["owns"] = nlohmann::json::object();
  for (const TopicPartition& at : group.owned()) state["owns"][at.to_string()] = true;
  state["member"] = {{"group", who.group_id}, {"generation", who.generation}, {"id", who.member_id}};
  if (who.instance_id) state["member"]["static"] = *who.instance_id;
  return state;
}

// Whatever other members do: who polls gets a part of a generation, within the time that a round may take and sessions
// last.
Task<Status> ScriptedMember::close() {
  Status served;
  const client::GroupOptions& options = habits_.client.group;
  const client::NativeGroup& group = member_->subscriber().group();
  const Duration bound = options.max_poll_interval + options.session_timeout + 10s;
  const Instant until = in(bound);
  const bool takes_part = polls_ && options.syncs && !ended_;
  while (takes_part && !group.settled() && !group.failure()) {
    if (env_.scheduler.now() >= until) {
      served = fail(Errc::timed_out, fmt::format("{} s after the heal {} polls and has no part in a generation of {}",
                                                 bound / 1s, place_.name, options.group_id));
      break;
    }
    co_await env_.scheduler.sleep_for(kPoll);
  }
  const std::string ended = co_await run_end(true);
  (void)ended;
  co_return served;
}

GroupAuditor::GroupAuditor(Place place, std::set<std::string> groups)
    : ScriptedClient(std::move(place)), groups_(std::move(groups)) {}

Task<Status> GroupAuditor::close() {
  const std::uint16_t process = next_process();
  const std::vector<TopicPartition> objects = place_.workload.objects();
  for (const std::string& id : groups_) {
    client::GroupOptions options;
    options.group_id = id;
    client::NativeGroup group(cluster_, options);
    const auto held = co_await group.committed(objects, in(20s));
    co_await group.close();
    if (!held) co_return fail(Errc::timed_out, "nobody tells what is committed: " + held.error().text);
    for (std::size_t i = 0; i < objects.size(); ++i) {
      const auto found = held->find(objects[i]);
      recorder_->audit_offset(env_.scheduler.now(), process, static_cast<std::uint16_t>(i), id,
                              found == held->end() ? kNoOffset : found->second.offset);
    }
  }
  co_return Status{};
}

// ---- the verb

namespace {

ScriptedMember::Habits habits_of(const nlohmann::json& given) {
  ScriptedMember::Habits habits;
  client::GroupOptions& group = habits.client.group;
  group.group_id = given["group"].get<std::string>();
  group.topics = given["topics"].get<std::vector<std::string>>();
  if (given.contains("static")) group.instance_id = given["static"].get<std::string>();
  group.assignors = {client::find_assignor(given.value("assignor", "range")).value_or(client::Assignor::range)};
  group.session_timeout = duration_in(given, "session", 6s);
  group.max_poll_interval = duration_in(given, "max_poll", 10s);
  group.heartbeat_interval = std::min<Duration>(group.session_timeout / 6, 1s);
  group.syncs = given.value("syncs", true);
  habits.commits = given.value("commits", true);
  return habits;
}

}  // namespace

Result<std::shared_ptr<ScriptedClient>> ScriptedMember::make(Place place, const nlohmann::json& order) {
  if (!order.contains("group") || !order.contains("topics"))
    return fail(Errc::invalid_argument, "a member needs a group and topics first");
  const Habits habits = habits_of(order);
  for (const std::string& topic : habits.client.group.topics)
    if (std::ranges::count(place.workload.topics, topic, &TopicSpec::name) == 0)
      return fail(Errc::not_found, topic + " is no topic of the workload");
  return std::make_shared<ScriptedMember>(std::move(place), habits);
}

Status ScriptedMember::obey(const nlohmann::json& order) {
  if (order["verb"] != "member") return fail(Errc::invalid_argument, place_.name + " is no producer");
  if (std::exchange(obeyed_, true) && order.contains("group"))
    return fail(Errc::invalid_argument, place_.name + " has a group already");
  polls_ = order.value("polls", polls_);
  if (order.contains("commit")) {
    const auto counts = objects(order["commit"]);
    if (!counts) return fail(counts.error());
    client::Offsets next;  // none: its positions
    for (const auto& [object, offset] : *counts) next[place_.workload.objects()[object]] = {offset, kNoEpoch};
    std::optional<std::int32_t> generation;
    if (order.contains("generation")) generation = order["generation"].get<std::int32_t>();
    then([this, next, generation] { return run_commit(next, generation); });
  }
  if (order.value("ask", false)) then([this] { return run_ask(); });
  if (order.value("rewind", false)) then([this] { return run_rewind(); });
  if (order.contains("end")) then([this, leave = order["end"] == "leave"] { return run_end(leave); });
  return {};
}

}  // namespace ordeal::workload
