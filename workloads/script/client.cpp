#include "workloads/script/client.h"

#include <fmt/format.h>

#include <utility>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "broker/base/check.h"
#include "workloads/history/writer.h"
#include "workloads/recording/header.h"
#include "workloads/recording/native.h"
#include "workloads/script/member.h"
#include "workloads/script/producer.h"

namespace ordeal::workload {
namespace {

constexpr int kLivesMax = 50;
constexpr std::uint16_t kFirstProcess = 1000;  // above those of the workload's clients

}  // namespace

Duration duration_in(const nlohmann::json& order, const char* key, Duration otherwise) {
  return Duration(order.value(key, otherwise.count()));
}

SendOrder send_order(const nlohmann::json& order) {
  const std::string acks = order.value("acks", "all");
  const std::int16_t level = acks == "1" ? 1 : acks == "0" ? 0 : -1;
  return {{order.at("topic"), order.value("partition", 0)}, order.value("count", std::int64_t{1}), level, duration_in(order, "within", 10s)};
}

Result<std::shared_ptr<ScriptedClient>> ScriptedClient::make(const nlohmann::json& order, env::Env& env, const LogConfig& workload,
                                                             Progress& progress, const MakeRecorder& make_recorder) {
  Place place{order.at("client"), order.at("number"), env, workload, progress, nullptr};
  history::Header header = native_header(workload, "script-" + place.name);
  ScriptedProducer::Habits habits;
  if (order.at("verb") == "txn") {
    habits = {order.value("version", habits.version), duration_in(order, "timeout", habits.timeout)};
    if (habits.version < 1 || habits.version > 2)
      return fail(Errc::invalid_argument, "the transaction version must be 1 or 2");
    header.config["transaction.version"] = std::to_string(habits.version);
    header.config["transaction.timeout.ms"] = std::to_string(habits.timeout / 1ms);
  }
  // Values are dealt out by turns: the workload's own clients take the first of each round.
  LogConfig turn = workload;
  turn.value_offset = static_cast<std::uint32_t>(place.number);
  give_values(header, turn, 0, 1);
  auto recorder = make_recorder(std::move(header));
  if (!recorder) return fail(recorder.error());
  place.recorder = std::move(*recorder);
  if (order.at("verb") == "txn") return std::make_shared<ScriptedProducer>(std::move(place), habits);
  if (order.at("verb") == "member") return ScriptedMember::make(std::move(place), order);
  return std::make_shared<GroupAuditor>(std::move(place), order.at("groups").get<std::set<std::string>>());
}

nlohmann::json ScriptedClient::state() const { return {{"idle", !busy_ && waiting_.empty()}, {"said", said_}}; }

Result<std::map<std::uint16_t, std::int64_t>> ScriptedClient::objects(const nlohmann::json& given) const {
  const std::vector<TopicPartition> all = place_.workload.objects();
  std::map<std::uint16_t, std::int64_t> out;
  for (const nlohmann::json& one : given) {
    const TopicPartition at{one.at("topic"), one.at("partition")};
    const auto found = std::ranges::find(all, at);
    if (found == all.end()) return fail(Errc::not_found, at.to_string() + " is not a partition of the workload");
    out[static_cast<std::uint16_t>(std::distance(all.begin(), found))] = one.at("number");
  }
  return out;
}

ScriptedClient::ScriptedClient(Place place, std::int16_t transaction_version)
    : place_(std::move(place)),
      env_(place_.env),
      recorder_(std::move(place_.recorder)),
      fibers_(env_),
      family_(env_, fibers_, {place_.workload.switches, transaction_version}),
      changed_(env_.scheduler),
      gate_(env_.scheduler) {
  gate_.spawn(run(), "script");
}

std::uint16_t ScriptedClient::next_process() {
  ORDEAL_CHECK(lives_ < kLivesMax, "client {} has restarted {} times", place_.name, lives_);
  return static_cast<std::uint16_t>(kFirstProcess + place_.number * kLivesMax + lives_++);
}

void ScriptedClient::then(Work work) {
  waiting_.push_back(std::move(work));
  changed_.notify_all();
}

env::Task<> ScriptedClient::run() {
  while (!gate_.closing()) {
    if (waiting_.empty()) {
      const bool notified = co_await changed_.wait();
      (void)notified;
      continue;
    }
    busy_ = true;
    const Work work = std::move(waiting_.front());
    waiting_.pop_front();
    co_await fibers_.run([this, work] { said_ = work(); });
    busy_ = false;
  }
}

env::Task<Status> ScriptedClient::leave() {
  gate_.begin_close();
  changed_.notify_all();
  co_await gate_.close();
  Status served;
  co_await fibers_.run([&] { served = close(); });
  const Status recorded = recorder_->close();
  co_return served ? recorded : served;
}

}  // namespace ordeal::workload
