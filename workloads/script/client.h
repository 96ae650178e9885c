// A client that does what a script tells it: on a host of its own, one thing after another, all of it recorded.
//
// What such a client can be told is said by who derives from it (producer.h, member.h). The script may wait for what
// it asked, or go on meanwhile; what is asked next waits for what is under way. Ends with the trial.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>

#include "broker/env/sync.h"
#include "workloads/client/native/family.h"
#include "workloads/client/native/waiting_clients.h"
#include "workloads/config/client_settings.h"
#include "workloads/host/host_drive.h"

namespace ordeal::workload {

Duration duration_in(const nlohmann::json& order, const char* key, Duration otherwise);

// What the step `send` asks for.
struct SendOrder {
  TopicPartition to;
  std::int64_t count = 1;
  std::int16_t acks = -1;
  Duration within{};
};
SendOrder send_order(const nlohmann::json& order);

class ScriptedClient {
 public:
  // What it refers to outlives the client.
  struct Place {
    std::string name;
    int number = 1;  // among the clients of the script
    env::Env& env;
    const LogConfig& workload;
    Progress& progress;
    RecorderPtr recorder;
  };
  explicit ScriptedClient(Place place, std::int16_t transaction_version = 0);
  virtual ~ScriptedClient() = default;

  // The client that its first order speaks of; it has not taken that order yet.
  static Result<std::shared_ptr<ScriptedClient>> make(const nlohmann::json& order, env::Env& env, const LogConfig& workload,
                                                      Progress& progress, const MakeRecorder& make_recorder);
  virtual Status obey(const nlohmann::json& order) = 0;
  virtual nlohmann::json state() const;  // under the names of a script's functions

  env::Env& env() { return env_; }
  // Ends what is under way, and closes its history. Errc::timed_out: the healed cluster does not serve it.
  env::Task<Status> leave();
  history::Recorder& recorder() { return *recorder_; }

 protected:
  using Work = std::function<std::string()>;  // runs on a fiber, and says what became of it
  void then(Work work);
  // Nothing is under way then, and all faults are healed. Errc::timed_out: the cluster still does not serve it.
  virtual Status close() = 0;
  Instant in(Duration duration) const { return env_.scheduler.now() + duration; }
  // Of an order's list of partitions with numbers: by the partition's place in the history.
  Result<std::map<std::uint16_t, std::int64_t>> objects(const nlohmann::json& given) const;
  template <class Settings>
  Settings settings() const {
    return settings_for<Settings>(place_.workload, recorder_->header().writer);
  }
  std::uint16_t next_process();  // each of its lives is a process of its own

  Place place_;
  env::Env& env_;
  std::unique_ptr<history::Recorder> recorder_;
  std::uint64_t next_value_ = 0;  // of those that it sends
  client::Fibers fibers_;
  client::NativeFamily family_;

 private:
  env::Task<> run();

  std::uint16_t lives_ = 0;
  std::deque<Work> waiting_;
  bool busy_ = false;
  std::string said_;
  env::Signal changed_;
  env::Gate gate_;
};

}  // namespace ordeal::workload
