// A plan's workers on Env: the code that elsewhere runs on threads, each on a fiber (client/fibers.h), with the native
// client. So a simulated world has the same pipelines, members and transactions as a trial on real processes.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "broker/env/sync.h"
#include "workloads/client/fibers.h"
#include "workloads/client/native/family.h"
#include "workloads/host/host_drive.h"

namespace ordeal::workload {

class EnvWorkers {
 public:
  EnvWorkers(env::Env& env, const LogConfig& config, client::NativeFamilyOptions options, std::string host,
             MakeRecorder make_recorder);
  ~EnvWorkers();  // of a world that is torn down: its tasks are gone

  client::NativeFamily& family() { return family_; }
  client::Fibers& fibers() { return fibers_; }

  // Makes every recorder. Workers `first` to `first + count` of the plan are here; the plan's sink is beside the first.
  // Their values follow those of `before` others that send.
  Status open(HostPlan plan, std::int32_t first, std::int32_t count, std::int32_t before);
  void start();
  void pause(bool paused) { stage_.paused = paused; }
  // Nothing new arrives: the workers do what is there and end, then the sink. The first error any of them met.
  env::Task<Status> finish();
  const Status& failure() const { return first_failure_; }
  bool draining() const { return draining_; }  // a fiber of finish() outlives it by a moment
  Duration longest_finish() const;

  std::vector<history::Recorder*> recorders() const { return recorders_; }

 private:
  using Body = std::function<Status()>;
  Result<RecorderPtr> recorder(const std::string& name, std::int32_t sender);
  env::Task<> run(const Body* body, std::size_t* running);

  env::Env& env_;
  const LogConfig& config_;
  std::string host_;
  MakeRecorder make_recorder_;
  client::Fibers fibers_;
  client::NativeFamily family_;
  HostPlan plan_;
  std::int32_t before_ = 0;
  Stage stage_;
  std::atomic<bool> last_call_{false};
  std::vector<history::Recorder*> recorders_;  // owned by the bodies
  std::vector<Body> workers_;
  std::vector<Body> readers_;
  bool draining_ = false;
  std::size_t working_ = 0;
  std::size_t reading_ = 0;
  env::Signal ended_;
  Status first_failure_;
};

}  // namespace ordeal::workload
