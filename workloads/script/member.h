// A member of a consumer group that a script tells what to do (the verb `member`). It polls by itself all the time, and
// commits what it was handed, as consumers do; the script says what it does beside that.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>

#include "workloads/recording/env_member.h"
#include "workloads/script/client.h"

namespace ordeal::workload {

class ScriptedMember final : public ScriptedClient {
 public:
  struct Habits {
    client::SubscriberOptions client;
    bool commits = true;  // after each poll that brought records, and when partitions are taken from it
  };
  ScriptedMember(Place place, Habits habits);

  static Result<std::shared_ptr<ScriptedClient>> make(Place place, const nlohmann::json& order);
  Status obey(const nlohmann::json& order) override;
  nlohmann::json state() const override;

 private:
  env::Task<> live();
  env::Task<std::string> run_commit(client::Offsets next, std::optional<std::int32_t> generation);
  env::Task<std::string> run_ask();
  env::Task<std::string> run_rewind();
  env::Task<std::string> run_end(bool leave);
  env::Task<Status> close() override;

  const Habits habits_;
  bool obeyed_ = false;
  bool polls_ = true;  // off: the application stands still, heartbeats go on
  bool ended_ = false;
  const std::unique_ptr<EnvMember> member_;
  env::Gate living_;
};

// Asks, once all members have left, what their groups have committed in the end.
class GroupAuditor final : public ScriptedClient {
 public:
  GroupAuditor(Place place, std::set<std::string> groups);
  Status obey(const nlohmann::json&) override { return {}; }

 private:
  env::Task<Status> close() override;
  const std::set<std::string> groups_;
};

}  // namespace ordeal::workload
