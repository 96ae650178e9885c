#include "workloads/script/producer.h"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>


namespace ordeal::workload {

ScriptedProducer::ScriptedProducer(Place place, Habits habits) : ScriptedClient(std::move(place), habits.version), habits_(habits) {}

std::string ScriptedProducer::outcome(bool good) const { return good ? "ok" : life_->error().empty() ? "_STATE" : life_->error(); }

bool ScriptedProducer::begin_life(std::string id, Duration within) {
  auto own = settings<client::TxnSettings>();
  own.transactional_id = id;
  own.transaction_timeout_ms = static_cast<std::int32_t>(habits_.timeout / 1ms);
  own.exact_timeouts = true;
  own.linger_ms = place_.workload.linger_ms;
  own.delivery_timeout_ms = place_.workload.delivery_timeout_ms;
  ids_.insert(std::move(id));
  life_ = std::make_unique<RecordedProducer>(*recorder_, place_.progress, next_process(), next_value_, place_.workload.value_size);
  life_->ask_once(within);
  return life_->open_transactional(family_, own, in(within)).has_value();
}

bool ScriptedProducer::in_transaction() { return life_->txn() != history::kNoTxn || (!life_->finished() && life_->begin()); }

std::string ScriptedProducer::run_send(std::map<std::uint16_t, std::int64_t> counts, Duration within) {
  if (!in_transaction()) return outcome(false);
  const std::vector<TopicPartition> all = place_.workload.objects();
  for (const auto& [object, count] : counts) {
    written_[object] = 1;
    for (std::int64_t i = 0; i < count; ++i)
      life_->send(all[object], object, as_bytes(key_of(place_.workload.keys, recorder_->value_id(next_value_))), {});
  }
  const auto& native = dynamic_cast<client::WaitingTransactions&>(life_->client());
  for (const Instant until = in(within); native.queued() > 0 && fibers_.now() < until;) fibers_.sleep_for(1ms);
  return native.queued() > 0 ? "_TIMED_OUT" : native.error().empty() ? "ok" : native.error();
}

std::string ScriptedProducer::run_offsets(std::map<std::uint16_t, Offset> next, client::GroupIdentity who, Duration within) {
  if (!in_transaction()) return outcome(false);
  std::vector<client::Position> positions;
  for (const auto& [object, offset] : next) positions.push_back({object, offset});
  const client::Membership as{who.member_id, who.generation, true, std::make_shared<client::GroupIdentity>(who)};
  life_->ask_once(within);
  return outcome(life_->send_offsets(positions, place_.workload.objects(), as, who.group_id, who.instance_id.value_or("")));
}

std::string ScriptedProducer::run_end(bool commit, Duration within) {
  using Fate = RecordedProducer::Fate;
  if (life_->txn() == history::kNoTxn) return outcome(false);
  life_->ask_once(within);
  const Fate fate = commit ? life_->commit() : life_->abort();
  return fate == Fate::unknown ? outcome(false) : fate == Fate::committed ? "committed" : "aborted";
}

// Whoever comes next must be able to take the id: a transaction whose end is decided has ended by then, any other is
// aborted.
Status ScriptedProducer::close() {
  constexpr Duration kBound = 30s;
  Status served;
  if (alone_ && life_->finished())
    served =
        fail(Errc::timed_out, fmt::format("{} failed fatally although no other producer took its transactional id: {}",
                                          place_.name, outcome(false)));
  const std::set<std::string> ids = ids_;
  for (const std::string& id : ids) {
    const bool ready = begin_life(id, kBound);
    if (!ready) {
      served =
          fail(Errc::timed_out,
               fmt::format("{} s after the faults were healed, no producer can initialize the transactional id {}: {}",
                           kBound / 1s, id, outcome(false)));
    } else if (owed_) {
      const std::string sent = run_send(written_, kBound);
      const std::string ended = run_end(true, kBound);
      if (ended != "committed")
        served = fail(Errc::timed_out, fmt::format("all faults are healed, but {} cannot write: {}", id, sent));
    }
  }
  life_.reset();
  return served;
}

Status ScriptedProducer::obey(const nlohmann::json& order) {
  if (order["verb"] != "txn") return fail(Errc::invalid_argument, place_.name + " is not a member of a group");
  if (named_ && (order.contains("version") || order.contains("timeout")))
    return fail(Errc::invalid_argument, "version and timeout can only be set in the first step of " + place_.name);
  named_ = named_ || order.contains("id");
  if (!named_) return fail(Errc::invalid_argument, "a producer needs a transactional id first");
  const Duration within = duration_in(order, "within", 10s);
  if (order.contains("id")) then([this, id = order["id"].get<std::string>(), within] { return outcome(begin_life(id, within)); });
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
