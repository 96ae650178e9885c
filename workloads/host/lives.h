// The lives of a workload's client: it dies now and then, is missed for a while, and comes back as another process.
#pragma once

#include <memory>
#include <string>

#include "broker/base/random.h"
#include "workloads/client/client.h"
#include "workloads/config/config.h"
#include "workloads/history/writer.h"
#include "workloads/host/accidents.h"
#include "workloads/recording/progress.h"

namespace ordeal::workload {

// What a host gives to each of its clients. What is referred to outlives the client.
struct ClientContext {
  const LogConfig& config;
  client::ClientFamily& family;
  Progress& progress;
  std::string host;
  std::int32_t index = 0;  // among the clients of this host
  std::unique_ptr<history::Recorder> recorder;

  client::Time& time() const { return family.time(); }
  Instant now() const { return time().now(); }
  std::string name(const std::string& group) const;  // no other client of the run has it
  Random random(const std::string& purpose) const;   // from the run's seed, for this client and purpose alone
};

class Lives {
 public:
  // `context` outlives it. `clients`: how many of them its host has.
  Lives(const ClientContext& context, std::int32_t clients, const AccidentPlan& plan);
  Lives(const Lives&) = delete;
  Lives& operator=(const Lives&) = delete;

  // Every life is a logical process of its own, whose number lies beyond those of producers, consumers and watchers of
  // every host. An error: there are no numbers left.
  Status begin();
  std::uint16_t process() const { return process_; }
  void end(const std::string& why);  // says so in the history
  void stay_away();                  // from now on, which is when its connections are closed
  bool is_back();                    // false: not yet, and a moment has passed

  bool crash_due() { return accidents_.crash_due(); }
  void stand_still() { accidents_.stand_still(*context_.recorder, process_); }  // if it is time for that
  void calm() { accidents_.calm(); }                                            // nothing happens any more

 private:
  const ClientContext& context_;
  std::int32_t clients_;
  Accidents accidents_;
  std::int32_t begun_ = 0;
  std::uint16_t process_ = 0;
  Instant back_at_{};
};

}  // namespace ordeal::workload
