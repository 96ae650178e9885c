// One producer, on a thread or a fiber: sends unique values through a client of any family and records what becomes of them.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>

#include "broker/base/random.h"
#include "workloads/client/client.h"
#include "workloads/config/config.h"
#include "workloads/history/payload.h"
#include "workloads/history/writer.h"
#include "workloads/recording/progress.h"

namespace ordeal::workload {

class ProducerLoop {
 public:
  // `index` of this host's producers; processes are numbered from it in steps of `process_step`, a new one whenever
  // the client had to be replaced. `family` outlives the loop.
  ProducerLoop(const LogConfig& config, client::ClientFamily& family, std::int32_t index,
               std::unique_ptr<history::Recorder> recorder, Progress& progress);
  Status open();  // makes a client: the first, or the successor of one that gave up
  // Until told to stop and all outcomes are in, or grace ran out. What a pause left out is not made up for.
  Status run(const std::atomic<bool>& producing, const std::atomic<bool>& paused);

 private:
  void on_delivery(const client::Delivery& delivery);
  void send_one();
  Status replace_client_if_dead();
  void record_resets();
  Status wind_down();
  Status health() const;  // of the recorder and of the client as a program

  const LogConfig& config_;
  client::ClientFamily& family_;
  std::unique_ptr<history::Recorder> recorder_;
  Progress& progress_;
  Random random_;
  std::vector<TopicPartition> objects_;
  std::vector<std::uint16_t> targets_;  // what it writes to
  std::uint64_t run_hash_;
  std::uint64_t next_value_ = 0;
  std::uint16_t process_;
  bool seen_ok_ = false;
  std::unique_ptr<client::ProducerClient> producer_;
};

}  // namespace ordeal::workload
