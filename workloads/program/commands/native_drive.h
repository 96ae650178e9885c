// Runs any workload with the native client on real processes, using the same code as the simulator.
#pragma once

#include "workloads/host/env_workers.h"
#include "workloads/log/env_clients.h"
#include "workloads/program/commands/env_thread.h"
#include "workloads/program/kinds.h"

namespace ordeal::program {

// pause() is called on the Env's thread, and all other methods on another thread.
class NativeDrive final : public workload::Drive {
 public:
  // With a `transaction_version` of 0, the cluster's finalized version is used.
  NativeDrive(EnvThread& world, const workload::Chosen& chosen, std::int16_t transaction_version,
              const std::string& host, const workload::MakeRecorder& make_recorder, workload::Progress& progress);
  ~NativeDrive() override;

  Status start() override;
  void pause(bool paused) override;
  Status finish() override;
  [[nodiscard]] bool failed() const override;

 private:
  env::Task<Status> wind_down();

  EnvThread& world_;
  const workload::Chosen& chosen_;
  workload::EnvDriver plain_;
  workload::EnvWorkers workers_;
  workload::HostPlan plan_;
  std::atomic<std::int64_t> left_{INT64_MAX};
  std::atomic<bool> sent_{false};
  bool running_ = false;
};

}  // namespace ordeal::program
