// Writes down every batch of every topic as JSON lines, raw: markers, aborted records and committed offsets too.
//
// Records are written for the configured topics and the coordinators' own; of other topics only that there are some.
// docs/formats/app.md has the lines.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <set>

#include "workloads/client/native/consumer.h"
#include "workloads/config/config.h"

namespace ordeal::app {

nlohmann::json batch_line(const TopicPartition& tp, const wire::BatchView& batch, bool with_records);

class Transcript {
 public:
  using Write = std::function<void(const nlohmann::json&)>;
  Transcript(env::Env& env, const workload::LogConfig& config, Write write);

  // One of these two, once.
  env::Task<Status> follow(const std::atomic<bool>* stop);
  // Until a whole round of asking finds no partition longer than what was read, so that all of it held at one moment.
  env::Task<Status> read_to_end(Instant deadline);

 private:
  env::Task<Status> find_partitions();
  env::Task<> read_a_while();
  env::Task<Status> ask_ends();
  [[nodiscard]] Status reached() const;
  [[nodiscard]] Instant now() const { return env_.scheduler.now(); }

  struct Reading {
    Offset position = 0;
    Offset end = 0;  // as last answered
  };

  env::Env& env_;
  Write write_;
  std::set<std::string> whole_;  // topics whose records are written
  std::map<TopicPartition, Reading> readings_;
  client::NativeCluster cluster_;
  client::NativeConsumer consumer_;
};

}  // namespace ordeal::app
