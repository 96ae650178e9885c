#include <fmt/format.h>

#include <algorithm>

#include "workloads/log/env_clients.h"
#include "workloads/log/growth.h"
#include "workloads/audit/share_groups.h"
#include "workloads/recording/header.h"

namespace ordeal::workload {

using env::Task;

namespace {

constexpr std::size_t kWatchedMax = 100;
constexpr std::uint16_t kConsumerProcesses = 500;
constexpr std::uint16_t kWatcherProcesses = 700;

// It sends a batch again under another identity only if a broker refused it as out of order; the checker holds it to that.
history::Header producer_header(const LogConfig& config, const std::string& writer) {
  history::Header header = native_header(config, writer);
  header.config["resends.in.doubt"] = "false";
  return header;
}

history::ErrorDetail detail_of(const Error& error) {
  history::ErrorDetail detail;
  // "NOT_LEADER_OR_FOLLOWER: t-0" -> the name; transport errors have names of their own.
  const auto colon = error.text.find(':');
  const bool named = colon != std::string::npos && error.text.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ_") == colon;
  detail.class_name = named ? error.text.substr(0, colon) : errc_name(error.code);
  detail.text = error.text;
  detail.retriable = true;
  return detail;
}

}  // namespace

EndWatcher::EndWatcher(env::Env& env, const LogConfig& config, std::unique_ptr<history::Recorder> recorder)
    : env_(env),
      config_(config),
      recorder_(std::move(recorder)),
      objects_(config.objects()),
      cluster_(env, native_cluster_options(config, recorder_->header().writer)) {}

Task<> EndWatcher::watch(std::uint16_t object, env::Gate* stop, env::Signal* ended, std::size_t* running) {
  const auto process = static_cast<std::uint16_t>(config_.process_base + kWatcherProcesses + object);
  const auto interval = std::chrono::milliseconds(config_.list_end_interval_ms);
  while (!stop->closing()) {
    recorder_->list_end_invoke(env_.scheduler.now(), process, object);
    auto listed = co_await cluster_.list_offset(objects_[object], wire::kLatestTimestamp, env_.scheduler.now() + 2s);
    if (listed) {
      recorder_->list_end_ok(env_.scheduler.now(), process, object, listed->offset, listed->leader_epoch);
    } else {
      recorder_->list_end_failed(env_.scheduler.now(), process, object, detail_of(listed.error()));
    }
    co_await stop->sleep_for(interval);
  }
  --*running;
  ended->notify_all();
}

Task<> EndWatcher::run(env::Gate* stop) {
  env::Signal ended(env_.scheduler);
  std::size_t running = std::min(objects_.size(), kWatchedMax);
  for (std::size_t i = 0; i < std::min(objects_.size(), kWatchedMax); ++i) {
    env_.scheduler.spawn(watch(static_cast<std::uint16_t>(i), stop, &ended, &running), "watch-end");
  }
  while (running > 0) co_await ended.wait();
  cluster_.close();
}

// ---- all of it

EnvDriver::EnvDriver(env::Env& env, LogConfig config, std::string host, MakeRecorder make_recorder, Progress& progress)
    : env_(env),
      config_(std::move(config)),
      host_(std::move(host)),
      make_recorder_(std::move(make_recorder)),
      progress_(progress),
      fibers_(env),
      family_(env, fibers_, {.switches = config_.switches, .protocol = config_.protocol}),
      producing_(std::make_unique<env::Gate>(env.scheduler)),
      reading_(std::make_unique<env::Gate>(env.scheduler)) {}

EnvDriver::~EnvDriver() { fibers_.end_all(); }

Status EnvDriver::open(bool with_sends, std::int32_t others) {
  const std::int32_t senders = config_.producers + (with_sends ? 1 : 0) + others;
  for (std::int32_t i = 0; i < config_.producers; ++i) {
    history::Header header = producer_header(config_, fmt::format("{}-producer-{}", host_, i));
    give_values(header, config_, i, senders);
    auto recorder = make_recorder_(std::move(header));
    if (!recorder) return fail(recorder.error());
    recorders_.push_back(recorder->get());
    producers_.push_back(std::make_unique<ProducerLoop>(config_, family_, i, std::move(*recorder), progress_));
    ORDEAL_TRY(producers_.back()->open());
  }
  if (with_sends) {
    history::Header header = producer_header(config_, host_ + "-sends");
    give_values(header, config_, config_.producers, senders);
    auto recorder = make_recorder_(std::move(header));
    if (!recorder) return fail(recorder.error());
    recorders_.push_back(recorder->get());
    sends_ = std::make_unique<EnvSends>(env_, config_, std::move(*recorder), progress_);
  }
  for (std::int32_t i = 0; i < config_.consumers; ++i) {
    auto recorder = make_recorder_(native_header(config_, fmt::format("{}-consumer-{}", host_, i)));
    if (!recorder) return fail(recorder.error());
    recorders_.push_back(recorder->get());
    const auto process = static_cast<std::uint16_t>(config_.process_base + kConsumerProcesses + i);
    consumers_.push_back(std::make_unique<ConsumerLoop>(config_, family_, process, std::move(*recorder), progress_));
  }
  if (config_.list_end_interval_ms > 0) {
    auto recorder = make_recorder_(native_header(config_, host_ + "-watcher"));
    if (!recorder) return fail(recorder.error());
    recorders_.push_back(recorder->get());
    watcher_ = std::make_unique<EndWatcher>(env_, config_, std::move(*recorder));
  }
  return {};
}

Task<Status> EnvDriver::create_topics(Instant deadline) {
  auto cluster = std::make_unique<client::NativeCluster>(env_, native_cluster_options(config_, host_ + "-admin"));
  std::vector<client::TopicToCreate> topics;
  for (const TopicSpec& topic : config_.topics) {
    client::TopicToCreate wanted;
    wanted.name = topic.name;
    wanted.partitions = config_.initial_partitions(topic);
    wanted.replication = topic.replication;
    wanted.configs = topic.configs;
    topics.push_back(std::move(wanted));
  }
  Status created = co_await cluster->create_topics(std::move(topics), deadline);
  if (created) created = co_await configure_share_groups(cluster.get(), &config_, deadline);
  cluster->close();
  co_return created;
}

Task<Status> EnvDriver::await_leaders(Instant deadline) {
  auto cluster = std::make_unique<client::NativeCluster>(env_, native_cluster_options(config_, host_ + "-admin"));
  Status ready;
  for (const TopicSpec& topic : config_.topics) {
    for (PartitionId partition = 0; ready && partition < config_.initial_partitions(topic);) {
      const TopicPartition at{topic.name, partition};
      const auto listed = co_await cluster->list_offset(at, wire::kLatestTimestamp, deadline);
      if (listed)
        ++partition;
      else if (env_.scheduler.now() >= deadline)
        ready = fail(listed.error().at(at.to_string() + " has no leader"));
      else
        co_await env_.scheduler.sleep_for(50ms);
    }
  }
  cluster->close();
  co_return ready;
}

void EnvDriver::watch_growth() {
  if (!config_.grow_topics) return;
  for (const TopicSpec& topic : config_.topics) progress_.partitions.set(topic.name, config_.initial_partitions(topic));
  watches_growth_ = true;
}

void EnvDriver::start() {
  if (watches_growth_) reading_->spawn(follow_growth(&env_, &config_, &progress_.partitions, reading_.get()), "log-growth");
  const auto note = [this](const Status& ended) {
    if (first_failure_) first_failure_ = ended;
  };
  for (auto& loop : producers_)
    producing_->spawn(fibers_.run([this, &loop, note] { note(loop->run(sending_, paused_)); }), "log-producer");
  for (auto& loop : consumers_) {
    const auto read = [this, &loop, note] {
      const Status opened = loop->open();
      note(opened ? loop->run(consuming_) : opened);
      loop->close();
    };
    reading_->spawn(fibers_.run(read), "log-consumer");
  }
  if (watcher_) reading_->spawn(watcher_->run(reading_.get()), "log-watcher");
}

Task<> EnvDriver::stop_sending() {
  sending_ = false;
  co_await producing_->close();
}

Task<Status> EnvDriver::stop() {
  co_await stop_sending();
  consuming_ = false;
  co_await reading_->close();
  Status first = first_failure_;
  for (history::Recorder* recorder : recorders()) {
    const Status closed = recorder->close();
    if (!closed && first) first = closed;
  }
  co_return first;
}

void EnvDriver::pause_sending(bool paused) { paused_ = paused; }

Result<std::shared_ptr<const EnvSends::Burst>> EnvDriver::send(const TopicPartition& at, std::int64_t count,
                                                               std::int16_t acks, Duration within) {
  if (!sends_) return fail(Errc::unsupported, "the clients were opened without support for sends");
  return sends_->send(at, count, acks, within, *producing_);
}

}  // namespace ordeal::workload
