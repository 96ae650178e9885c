#include "workloads/script/producer.h"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>


namespace ordeal::workload {

using env::Task;

ScriptedProducer::ScriptedProducer(Place place, Habits habits) : ScriptedClient(std::move(place)), habits_(habits) {}

std::string ScriptedProducer::outcome(bool good) const {
  const std::string& error = lives_.back()->error();
  return good ? "ok" : error.empty() ? "_STATE" : error;
}

Task<bool> ScriptedProducer::begin_life(std::string id, Duration within) {
  if (!lives_.empty()) co_await lives_.back()->close(in(Duration::zero()));
  client::TransactionOptions options;
  options.transactional_id = id;
  ids_.insert(std::move(id));
  options.transaction_timeout = habits_.timeout;
  options.version_min = options.version_max = habits_.version;  // whatever the cluster has agreed on
  options.producer.linger = std::chrono::milliseconds(place_.workload.linger_ms);
  options.producer.delivery_timeout = std::chrono::milliseconds(place_.workload.delivery_timeout_ms);
  const RecordedTransactions::Place place{next_process(), static_cast<std::size_t>(place_.workload.value_size),
                                          place_.workload.objects(), place_.workload.keys};
  lives_.push_back(std::make_unique<RecordedTransactions>(cluster_, std::move(options), *recorder_, place_.progress,
                                                          next_value_, place));
  const bool ready = co_await lives_.back()->init(in(within));
  co_return ready;
}

Task<std::string> ScriptedProducer::run_take(std::string id, Duration within) {
  const bool ready = co_await begin_life(std::move(id), within);
  co_return outcome(ready);
}

bool ScriptedProducer::in_transaction() {
  RecordedTransactions& producer = *lives_.back();
  return producer.open() || (!producer.finished() && producer.begin());
}

Task<std::string> ScriptedProducer::run_send(std::map<std::uint16_t, std::int64_t> counts, Duration within) {
  if (!in_transaction()) co_return outcome(false);
  for (const auto& [object, count] : counts) written_[object] = 1;
  for (const auto& [object, count] : counts)
    for (std::int64_t i = 0; i < count; ++i) lives_.back()->send(object);
  const bool settled = co_await lives_.back()->settle(in(within));
  co_return outcome(settled && lives_.back()->error().empty());
}

Task<std::string> ScriptedProducer::run_offsets(std::map<std::uint16_t, Offset> next, client::GroupIdentity who,
                                                Duration within) {
  if (!in_transaction()) co_return outcome(false);
  const bool sent = co_await lives_.back()->send_offsets(std::move(next), std::move(who), in(within));
  co_return outcome(sent);
}

Task<std::string> ScriptedProducer::run_end(bool commit, Duration within) {
  RecordedTransactions& producer = *lives_.back();
  if (!producer.open()) co_return outcome(false);
  RecordedTransactions::Fate fate = RecordedTransactions::Fate::unknown;
  if (commit) {
    fate = co_await producer.commit(in(within));
  } else {
    fate = co_await producer.abort(in(within));
  }
  if (fate == RecordedTransactions::Fate::unknown) co_return outcome(false);
  co_return fate == RecordedTransactions::Fate::committed ? "committed" : "aborted";
}

// Whoever comes next must be able to take the id: a transaction whose end is decided has ended by then, any other is
// aborted.
Task<Status> ScriptedProducer::close() {
  constexpr Duration kBound = 30s;
  Status served;
  if (alone_ && lives_.back()->finished())
    served = fail(Errc::timed_out, fmt::format("nobody took the id of {}, and it is finished: {}", place_.name, outcome(false)));
  const std::set<std::string> ids = ids_;
  for (const std::string& id : ids) {
    const bool ready = co_await begin_life(id, kBound);
    if (!ready) {
      served = fail(Errc::timed_out, fmt::format("{} s after the heal nobody can take the transactional id {}: {}",
                                                 kBound / 1s, id, outcome(false)));
    } else if (owed_) {
      const std::string sent = co_await run_send(written_, kBound);
      const std::string ended = co_await run_end(true, kBound);
      if (ended != "committed")
        served = fail(Errc::timed_out, fmt::format("all is healed, and {} cannot write: {}", id, sent));
    }
  }
  if (!lives_.empty()) co_await lives_.back()->close(in(Duration::zero()));
  co_return served;
}

Status ScriptedProducer::obey(const nlohmann::json& order) {
  if (order["verb"] != "txn") return fail(Errc::invalid_argument, place_.name + " is no member of a group");
  if (named_ && (order.contains("version") || order.contains("timeout")))
    return fail(Errc::invalid_argument, "version and timeout are said where " + place_.name + " comes first");
  named_ = named_ || order.contains("id");
  if (!named_) return fail(Errc::invalid_argument, "a producer needs a transactional id first");
  const Duration within = duration_in(order, "within", 10s);
  if (order.contains("id")) then([this, id = order["id"].get<std::string>(), within] { return run_take(id, within); });
  if (order.contains("send")) {
    const auto counts = objects(order["send"]);
    if (!counts) return fail(counts.error());
    then([this, counts, within] { return run_send(*counts, within); });
  }
  if (order.contains("offsets")) {
    const auto next = objects(order["offsets"]);
    if (!next) return fail(next.error());
    client::GroupIdentity who{order.value("group", "group")};  // without a member: of a group that nobody is in
    if (order.contains("member")) {
      const nlohmann::json& member = order["member"];
      who = {member.at("group"), member.at("generation"), member.at("id")};
      if (member.contains("static")) who.instance_id = member["static"].get<std::string>();
    }
    then([this, next, who, within] { return run_offsets(*next, who, within); });
  }
  owed_ = owed_ || order.value("owed", false);
  alone_ = alone_ || order.value("alone", false);
  if (order.contains("end")) then([this, commit = order["end"] == "commit", within] { return run_end(commit, within); });
  return {};
}

}  // namespace ordeal::workload
