// The deduplicating end of an effectively-once pipeline: reads the sink topic from its start and keeps of each input's
// outputs the first. An output carries its input's value id as the record's key.
#pragma once

#include <atomic>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "workloads/client/client.h"
#include "workloads/config/config.h"
#include "workloads/history/writer.h"
#include "workloads/recording/progress.h"

namespace ordeal::workload {

class DedupSink {
 public:
  DedupSink(const LogConfig& config, const std::string& topic, client::ClientFamily& family, std::uint16_t process,
            std::unique_ptr<history::Recorder> recorder, Progress& progress);
  Status open();
  // Until `last_call`, and then until nothing has come for a while.
  Status run(const std::atomic<bool>& last_call);

 private:
  std::size_t take(const client::ConsumedBatch& batch);
  void recover(const client::ConsumeError& error);

  const LogConfig& config_;
  client::ClientFamily& family_;
  std::uint16_t process_;
  std::unique_ptr<history::Recorder> recorder_;
  Progress& progress_;
  std::vector<TopicPartition> objects_;
  std::vector<std::uint16_t> mine_;
  std::uint64_t run_hash_;
  std::set<std::string> kept_;
  std::unique_ptr<client::ConsumerClient> consumer_;
};

}  // namespace ordeal::workload
