// The log workload on Env: producers and consumers on fibers with the native client, a script's sends, and the watcher of end
// offsets. The same code drives the simulator and, with `--client native`, real processes.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/env/env.h"
#include "broker/env/sync.h"
#include "workloads/client/native/cluster.h"
#include "workloads/client/native/family.h"
#include "workloads/client/native/producer.h"
#include "workloads/config/config.h"
#include "workloads/history/payload.h"
#include "workloads/history/writer.h"
#include "workloads/host/host_drive.h"
#include "workloads/recording/consumer_loop.h"
#include "workloads/recording/native.h"
#include "workloads/recording/producer_loop.h"
#include "workloads/recording/progress.h"

namespace ordeal::workload {

// Sends records when told to, each burst through a producer of its own. One recorder takes all of them.
class EnvSends {
 public:
  struct Burst {
    std::int64_t wanted = 0;
    std::int64_t acknowledged = 0;
    bool done = false;  // every record has its outcome
  };

  EnvSends(env::Env& env, const LogConfig& config, std::unique_ptr<history::Recorder> recorder, Progress& progress);
  // The outcomes come within `within` or are unknown. `at` must be one of the workload's partitions. acks as Kafka's;
  // other than -1 goes without idempotence.
  Result<std::shared_ptr<const Burst>> send(const TopicPartition& at, std::int64_t count, std::int16_t acks,
                                            Duration within, env::Gate& gate);

 private:
  struct Sender;
  env::Task<> run(std::shared_ptr<Sender> sender, std::shared_ptr<Burst> burst, std::uint16_t object, Duration within);

  env::Env& env_;
  const LogConfig& config_;
  std::unique_ptr<history::Recorder> recorder_;
  Progress& progress_;
  std::vector<TopicPartition> objects_;
  std::uint64_t next_value_ = 0;
  std::uint16_t bursts_ = 0;
};

// Asks for the end offset of each partition again and again: one logical process a partition.
class EndWatcher {
 public:
  EndWatcher(env::Env& env, const LogConfig& config, std::unique_ptr<history::Recorder> recorder);
  env::Task<> run(env::Gate* stop);

 private:
  env::Task<> watch(std::uint16_t object, env::Gate* stop, env::Signal* ended, std::size_t* running);

  env::Env& env_;
  const LogConfig& config_;
  std::unique_ptr<history::Recorder> recorder_;
  std::vector<TopicPartition> objects_;
  client::NativeCluster cluster_;
};

// All of it together for the native client.
class EnvDriver {
 public:
  EnvDriver(env::Env& env, LogConfig config, std::string host, MakeRecorder make_recorder, Progress& progress);
  ~EnvDriver();
  // Makes every recorder. with_sends: send() may be called; `others`: of this host that send values too, after these.
  Status open(bool with_sends = false, std::int32_t others = 0);
  env::Task<Status> create_topics(Instant deadline);
  // Until each leader knows that it leads. Kafka takes any sequence for a producer's first: where it refuses the first of
  // several batches under way and takes the second, their order is gone (KAFKA-14359).
  env::Task<Status> await_leaders(Instant deadline);
  void watch_growth();  // once per host, before any of its clients starts
  void start();
  env::Task<> stop_sending();       // no new records; what is under way finishes
  env::Task<Status> stop();         // the same, then the readers; closes the recorders
  void pause_sending(bool paused);  // of the producers that start() began; records under way finish
  Result<std::shared_ptr<const EnvSends::Burst>> send(const TopicPartition& at, std::int64_t count, std::int16_t acks,
                                                      Duration within);

  std::vector<history::Recorder*> recorders() const { return recorders_; }
  const Status& failure() const { return first_failure_; }

 private:
  env::Env& env_;
  LogConfig config_;
  std::string host_;
  MakeRecorder make_recorder_;
  Progress& progress_;
  client::Fibers fibers_;
  client::NativeFamily family_;
  std::atomic<bool> sending_{true};
  std::atomic<bool> paused_{false};
  std::atomic<bool> consuming_{true};
  bool watches_growth_ = false;
  Status first_failure_;
  std::vector<history::Recorder*> recorders_;
  std::vector<std::unique_ptr<ProducerLoop>> producers_;
  std::vector<std::unique_ptr<ConsumerLoop>> consumers_;
  std::unique_ptr<EndWatcher> watcher_;
  std::unique_ptr<EnvSends> sends_;
  std::unique_ptr<env::Gate> producing_;  // closing it stops the sending; its tasks are the producers
  std::unique_ptr<env::Gate> reading_;
};

}  // namespace ordeal::workload
