#include "workloads/script/member.h"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <numeric>
#include <set>

#include "broker/base/check.h"

namespace ordeal::workload {

namespace {

constexpr Duration kPoll = 100ms;
constexpr Duration kOrderWithin = 10s;  // of one order
constexpr Duration kOwnCommit = 3s;     // in a rebalance the others wait for it

std::vector<std::size_t> all_objects(const LogConfig& config) {
  std::vector<std::size_t> all(config.objects().size());
  std::iota(all.begin(), all.end(), 0);
  return all;
}

}  // namespace

ScriptedMember::ScriptedMember(Place place, Habits habits)
    : ScriptedClient(std::move(place)),
      habits_(std::move(habits)),
      member_(*recorder_, place_.progress, next_process(), place_.workload.objects()),
      living_(env_.scheduler) {
  auto own = settings<client::GroupSettings>();
  own.group = habits_.client.group.group_id;
  own.instance = habits_.client.group.instance_id.value_or("");
  own.assignor = client::assignor_name(habits_.client.group.assignors.front());
  own.consumer_protocol = habits_.client.group.consumer_protocol;
  ORDEAL_CHECK(member_.open(family_, own).has_value());
  native_ = &dynamic_cast<client::WaitingMember&>(member_.client());
  native_->subscribe(habits_.client, [this](client::GroupEvent event) { return before_rebalance(std::move(event)); });
  ORDEAL_CHECK(member_.subscribe(habits_.client.group.topics).has_value());
  living_.spawn(fibers_.run([this] { live(); }), "member");
}

void ScriptedMember::live() {
  while (!living_.closing()) {
    if (!polls_ || native_->fatal_error()) {
      (void)fibers_.wait(living_.sleep_for(kPoll));
      continue;
    }
    const std::size_t taken = member_.poll(kPoll / 1ms, SIZE_MAX).size();
    received_ += taken;
    if (taken > 0 && habits_.commits) commit(native_->subscriber().positions(), kOwnCommit);
  }
}

// Commits the positions of what is taken from it while it still may, as Kafka's consumers do with auto commit.
env::Task<> ScriptedMember::before_rebalance(client::GroupEvent event) {
  if (event.kind == client::GroupEvent::Kind::assigned) last_name_ = event.who;
  if (!habits_.commits || event.kind != client::GroupEvent::Kind::revoked) co_return;
  client::Offsets last = native_->subscriber().positions();
  std::erase_if(last, [&](const auto& at) { return std::ranges::count(event.partitions, at.first) == 0; });
  co_await fibers_.run([this, last] { commit(last, kOwnCommit); });
}

// With a generation in a name that may be old: what a zombie does.
bool ScriptedMember::commit(client::Offsets next, Duration within, std::optional<std::int32_t> generation) {
  client::GroupIdentity who = generation ? last_name_ : native_->subscriber().group().identity();
  if (!generation && !who.is_member()) return false;
  who.generation = generation.value_or(who.generation);
  const std::vector<TopicPartition> all = place_.workload.objects();
  std::vector<client::Position> positions;
  for (std::size_t i = 0; i < all.size(); ++i)
    if (next.contains(all[i])) positions.push_back({i, next[all[i]].offset});
  return next.empty() || member_.commit_as({who.member_id, who.generation}, positions, [&] { return native_->commit_as(who, next, within); });
}

std::string ScriptedMember::run_ask() {
  return member_.fetch_committed(all_objects(place_.workload), kOrderWithin / 1ms) ? "ok" : "refused";
}

std::string ScriptedMember::run_rewind() {
  native_->subscriber().rewind();
  member_.regain();
  return "ok";
}

std::string ScriptedMember::run_end(bool leave) {
  if (std::exchange(ended_, true)) return "ok";
  if (!leave) native_->disconnect();  // nothing more reaches anybody
  fibers_.wait(living_.close());
  fibers_.wait(native_->subscriber().close(in(5s), leave));
  native_->disconnect();
  return "ok";
}

nlohmann::json ScriptedMember::state() const {
  const client::NativeGroup& group = native_->subscriber().group();
  const client::GroupIdentity who = last_name_;
  nlohmann::json state = ScriptedClient::state();
  state["owned"] = group.owned().size();
  state["generation"] = group.identity().generation;
  state["received"] = received_;
  state["owns"] = nlohmann::json::object();
  for (const TopicPartition& at : group.owned()) state["owns"][at.to_string()] = true;
  state["member"] = {{"group", who.group_id}, {"generation", who.generation}, {"id", who.member_id}};
  if (who.instance_id) state["member"]["static"] = *who.instance_id;
  return state;
}

// Whatever other members do: who polls gets a part of a generation, within the time that a round may take and sessions
// last.
Status ScriptedMember::close() {
  Status served;
  const client::GroupOptions& options = habits_.client.group;
  const client::NativeGroup& group = native_->subscriber().group();
  const Duration bound = options.max_poll_interval + options.session_timeout + 10s;
  const Instant until = in(bound);
  const bool takes_part = polls_ && options.syncs && !ended_;
  // A successor with its instance id is the one reason for which a member of a consumer group may be finished.
  const auto excused = [&] { return group.failure() && (!options.consumer_protocol || group.failure()->text == "FENCED_INSTANCE_ID"); };
  while (takes_part && !(group.settled() && group.owned().size() >= owed_) && !excused()) {
    if (env_.scheduler.now() >= until) {
      const std::string has = group.settled()
                                  ? fmt::format("has {} partitions instead of {} in", group.owned().size(), owed_)
                                  : "has not joined a generation of";
      served = fail(Errc::timed_out,
                    fmt::format("{} s after the faults were healed, {} is polling but {} {}{}", bound / 1s, place_.name,
                                has, options.group_id, group.failure() ? ": " + group.failure()->text : ""));
      break;
    }
    fibers_.sleep_for(kPoll);
  }
  run_end(true);
  return served;
}

GroupAuditor::GroupAuditor(Place place, std::set<std::string> groups)
    : ScriptedClient(std::move(place)), groups_(std::move(groups)) {}

Status GroupAuditor::close() {
  const std::uint16_t process = next_process();
  auto own = settings<client::GroupSettings>();
  for (const std::string& id : groups_) {
    own.group = id;
    const auto asking = family_.member(own, place_.workload.objects(), nullptr);
    const auto held = asking ? (*asking)->committed(all_objects(place_.workload), 20'000) : fail(asking.error());
    if (!held) return fail(Errc::timed_out, "the committed offsets could not be fetched: " + held.error().text);
    for (const client::Position& at : *held)
      recorder_->audit_offset(fibers_.now(), process, static_cast<std::uint16_t>(at.object), id, at.offset);
  }
  return Status{};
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
  group.consumer_protocol = given.value("protocol", "") == "consumer";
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
      return fail(Errc::not_found, topic + " is not a topic of the workload");
  return std::make_shared<ScriptedMember>(std::move(place), habits);
}

Status ScriptedMember::obey(const nlohmann::json& order) {
  if (order["verb"] != "member") return fail(Errc::invalid_argument, place_.name + " is not a producer");
  if (std::exchange(obeyed_, true) && order.contains("group"))
    return fail(Errc::invalid_argument, place_.name + " already has a group");
  polls_ = order.value("polls", polls_);
  owed_ = order.value("owed", owed_);
  if (order.contains("commit")) {
    const auto counts = objects(order["commit"]);
    if (!counts) return fail(counts.error());
    client::Offsets next;  // none: its positions
    for (const auto& [object, offset] : *counts) next[place_.workload.objects()[object]] = {offset, kNoEpoch};
    std::optional<std::int32_t> generation;
    if (order.contains("generation")) generation = order["generation"].get<std::int32_t>();
    then([this, next, generation] {
      return commit(next.empty() ? native_->subscriber().positions() : next, kOrderWithin, generation) ? "ok" : "refused";
    });
  }
  if (order.value("ask", false)) then([this] { return run_ask(); });
  if (order.value("rewind", false)) then([this] { return run_rewind(); });
  if (order.contains("end")) then([this, leave = order["end"] == "leave"] { return run_end(leave); });
  return {};
}

}  // namespace ordeal::workload
