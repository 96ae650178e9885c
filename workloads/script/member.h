// A member of a consumer group that a script tells what to do (the verb `member`). It polls by itself all the time, and
// commits what it was handed, as consumers do; the script says what it does beside that.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>

#include "workloads/recording/group_member.h"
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
  void live();
  env::Task<> before_rebalance(client::GroupEvent event);
  bool commit(client::Offsets next, Duration within, std::optional<std::int32_t> generation = {});
  std::string run_ask();
  std::string run_rewind();
  std::string run_end(bool leave);
  Status close() override;

  const Habits habits_;
  bool obeyed_ = false;
  bool polls_ = true;  // off: the application stands still, heartbeats go on
  std::size_t owed_ = 0;  // partitions that it must have in the end
  bool ended_ = false;
  std::uint64_t received_ = 0;
  client::GroupIdentity last_name_;  // in the last generation that gave it something; also after it was thrown out
  GroupMember member_;
  client::WaitingMember* native_ = nullptr;  // its client
  env::Gate living_;
};

// Asks, once all members have left, what their groups have committed in the end.
class GroupAuditor final : public ScriptedClient {
 public:
  GroupAuditor(Place place, std::set<std::string> groups);
  Status obey(const nlohmann::json&) override { return {}; }

 private:
  Status close() override;
  const std::set<std::string> groups_;
};

}  // namespace ordeal::workload
