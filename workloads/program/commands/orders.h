// Executes the orders of a script on one real client host, and reports its progress (docs/internals/nemesis.md).
#pragma once

#include "broker/real/state_file.h"
#include "workloads/log/env_clients.h"
#include "workloads/program/commands/commands.h"
#include "workloads/script/client.h"

namespace ordeal::program {

// Runs on the Env's thread. The constructor's arguments must outlive it.
class Orders {
 public:
  // `drive` and `sends` are those of the workload; null on the host of a script's own client.
  Orders(env::Env& env, const Arguments& arguments, const workload::LogConfig& config, workload::Progress& progress,
         workload::Drive* drive, workload::EnvDriver* sends);
  Status start();
  env::Task<Status> stop();

 private:
  env::Task<> follow();
  env::Task<> carry_out(nlohmann::json order, std::int64_t number);
  env::Task<Status> obey(const nlohmann::json* order);
  [[nodiscard]] nlohmann::json state() const;

  env::Env& env_;
  const Arguments& arguments_;
  const workload::LogConfig& config_;
  workload::Progress& progress_;
  workload::Drive* drive_;
  workload::EnvDriver* sends_;
  std::ifstream orders_;
  real::StateFile states_;
  std::shared_ptr<workload::ScriptedClient> client_;
  std::int64_t taken_ = 0;
  std::int64_t completed_ = 0;  // the latest order that has a result
  Status result_;
  Status state_written_;
  env::Gate tasks_;
};

workload::MakeRecorder recorders_in(const std::string& directory);

}  // namespace ordeal::program
