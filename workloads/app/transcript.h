// Records every batch of every topic as raw JSON lines, including markers, aborted records and committed offsets.
//
// Records are written for the configured topics and the coordinators' internal topics. For other topics, only the
// existence of records is noted. docs/internals/formats.md describes the format.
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

  // Call exactly one of these two, once.
  env::Task<Status> follow(const std::atomic<bool>* stop);
  // Reads until a full round of offset requests finds no unread records, so that the result is a consistent snapshot.
  env::Task<Status> read_to_end(Instant deadline);

 private:
  env::Task<Status> find_partitions();
  env::Task<> read_a_while();
  env::Task<Status> fetch_end_offsets();
  [[nodiscard]] Status reached() const;
  [[nodiscard]] Instant now() const { return env_.scheduler.now(); }

  struct Reading {
    Offset position = 0;
    Offset end = 0;  // from the last response
  };

  env::Env& env_;
  Write write_;
  std::set<std::string> recorded_topics_;  // topics whose records are written
  std::map<TopicPartition, Reading> readings_;
  client::NativeCluster cluster_;
  client::NativeCluster offsets_;  // on the connections of cluster_, each request would wait behind a fetch
  client::NativeConsumer consumer_;
};

}  // namespace ordeal::app
