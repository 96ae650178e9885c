// Starts the message proxy, and sends it commands (docs/internals/nemesis.md).
#pragma once

#include <functional>
#include <map>
#include <memory>

#include "broker/env/sync.h"
#include "broker/real/real_scheduler.h"
#include "faults/real/companion.h"
#include "testbroker/options.h"

namespace ordeal::testbroker {

// It forks, so it must be called before the process has threads.
nemesis::Companion start_proxy();

class Proxy {
 public:
  using TopicNames = std::function<env::Task<json>()>;  // returns them by id

  Proxy(real::RealScheduler& scheduler, nemesis::Companion process, TopicNames topic_names);

  // Returns when the command is in effect. Throws a Failure if the proxy rejects it or has exited.
  env::Task<json> call(json command, int descriptor = -1);

 private:
  env::Task<> read_events();
  env::Task<> answer_question();

  real::RealScheduler& scheduler_;
  nemesis::Companion process_;
  TopicNames topic_names_;
  int last_call_ = 0;
  std::map<int, json> results_;
  bool has_exited_ = false;
  env::Signal changed_;
};

}  // namespace ordeal::testbroker
