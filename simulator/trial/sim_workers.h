// What a trial has beside producers and readers: a pipeline's workers, members of a group, transactional clients. Each is
// a client host of its own, so that a fault can take one of them away from the cluster.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "broker/simulated/sim_world.h"
#include "workloads/host/env_workers.h"
#include "workloads/program/kinds.h"

namespace ordeal::sim {

class SimWorkers {
 public:
  using EndOf = std::function<Offset(const TopicPartition&)>;  // of what is committed there
  // `chosen` is neither the log workload nor several at once; everything outlives the workers. Their hosts are numbered
  // from `first_host`.
  SimWorkers(World& world, const workload::Chosen& chosen, int first_host, workload::MakeRecorder make_recorder,
             workload::Progress& progress, EndOf end_of);

  env::Env& env() { return *hosts_.front().env; }  // where the two tasks below run

  // The internal topics are there when this has ended: else the first faults would decide how many replicas they have.
  env::Task<Status> find_coordinators(Instant deadline);
  // What the group has committed, once everything is stable.
  env::Task<> audit(const workload::LogConfig& whole, std::uint16_t process, history::Recorder* into);

  Status open(std::int32_t senders_before);
  void start();
  void pause(bool paused);
  // Nothing new is produced any more: they do what is there and end.
  void finish();
  bool finished() const;
  Duration longest_finish() const;
  Status failure() const;  // the first error any of them met
  std::vector<std::string> hosts() const;
  std::int32_t senders() const;
  std::vector<history::Recorder*> recorders() const;

 private:
  struct Host {
    std::string name;  // its address
    env::Env* env = nullptr;
    std::unique_ptr<workload::EnvWorkers> workers;
    std::shared_ptr<std::optional<Status>> ended;
  };

  void look_at_rest();

  World& world_;
  const workload::Chosen& chosen_;
  int first_host_;
  workload::Progress& progress_;
  EndOf end_of_;
  bool drains_ = false;  // the workers end when their group has committed everything
  Result<std::int64_t> left_ = fail(Errc::timed_out, "no request has been made yet");
  std::vector<Host> hosts_;
};

}  // namespace ordeal::sim
