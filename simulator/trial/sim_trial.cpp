#include "simulator/trial/sim_trial.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/base/check.h"
#include "broker/meta/control.pb.h"
#include "simulator/trial/acl_probe.h"
#include "simulator/trial/asserted.h"
#include "simulator/trial/sim_view.h"
#include "simulator/trial/sim_setup.h"
#include "simulator/trial/sim_stage.h"
#include "simulator/trial/sim_workers.h"
#include "simulator/trial/topic_probe.h"
#include "workloads/audit/audit.h"
#include "workloads/log/env_clients.h"

namespace ordeal::sim {
namespace {

constexpr std::string_view kDefaultPlan = R"(
name: sim
description: Injects random node and network faults. Simulation only.
min_faults: 1
random:
  start: 2s
  every: {exp: 4s}
  hold: {uniform: [500ms, 7s]}
  overlap: 2
  swarm: true
  choose:
    - {do: proc.kill, on: leader, weight: 3}
    - {do: proc.kill, on: controller, weight: 1}
    - {do: proc.kill, on: random, weight: 1}
    - {do: node.power_cut, on: leader, weight: 2}
    - {do: node.power_cut, on: random, weight: 1}
    - {do: node.power_cut, on: all, weight: 1, hold: {uniform: [0s, 2s]}}
    - {do: node.crash, on: leader, weight: 2}
    - {do: node.crash, on: random, weight: 1}
    - {do: proc.pause, on: leader, weight: 2}
    - {do: proc.pause, on: random, weight: 1}
    - {do: proc.restart, on: random, weight: 1, hold: {uniform: [0s, 2s]}}
    - {do: net.partition, on: one, weight: 2}
    - {do: net.partition, on: leader, weight: 2, params: {shape: brokers-not-clients}}
    - {do: net.partition, on: {from: leader, to: follower}, weight: 2, params: {shape: link}}
    - {do: net.partition, on: {from: controller, to: one(all - controller)}, weight: 2, params: {shape: link, listeners: [control]}}
    - {do: net.simplex, on: {from: one(all), to: controller}, weight: 1}
)";

constexpr Duration kReadyBound = 30s;
constexpr Duration kFilesEvery = 5s;
constexpr Duration kRequestBound = 10s;  // for what a plan asks the controller

}  // namespace

plan::Plan default_plan() {
  Result<plan::Plan> parsed = plan::parse_plan(kDefaultPlan, "the simulator's plan");
  ORDEAL_CHECK(parsed.has_value(), "{}", parsed.error().to_string());
  return std::move(*parsed);
}

checker::Outcome TrialResult::outcome() const {
  if (verdict.outcome == checker::Outcome::fail || !violations.empty()) return checker::Outcome::fail;
  return trouble.empty() ? verdict.outcome : checker::Outcome::unknown;
}

std::string TrialResult::sentence() const {
  if (!violations.empty()) return fmt::format("{}: {}", violations.front().invariant, violations.front().text);
  if (!trouble.empty() && verdict.outcome != checker::Outcome::fail) return trouble;
  return verdict.sentence;
}

namespace {

// What the invariants may hold the brokers to.
WorldPromises promises_of(const std::map<std::string, std::string>& effective) {
  WorldPromises promises;
  promises.fsync = effective.at("log.flush.interval.messages") == "1";
  promises.unclean = effective.at("unclean.leader.election.enable") == "true";
  promises.min_isr = std::stoi(effective.at("min.insync.replicas"));
  promises.producer_expiration_ms = std::stoll(effective.at("producer.id.expiration.ms"));
  const auto version = effective.find("transaction.version");
  if (version != effective.end()) promises.transaction_version = std::stoi(version->second);
  return promises;
}

}  // namespace

Trial::Trial(TrialOptions options)
    : options_(std::move(options)),
      workload_(options_.workload.value_or(workload::default_workload(options_.cluster.nodes))) {
  result_.seed = options_.cluster.seed;
  cluster_ = std::make_unique<SimCluster>(options_.cluster);
  if (options_.on_trace) world().trace().observe(options_.on_trace);
  if (options_.keep_messages || options_.on_message)
    world().network().on_message([this](const MessageSeen& seen) {
      if (options_.on_message) options_.on_message(seen);
      if (options_.keep_messages) evidence_.messages.push_back(seen);
    });
  workload_.run_id = fmt::format("sim-{}", options_.cluster.seed);
  workload_.seed = options_.cluster.seed;
  workload_.bootstrap = cluster_->bootstrap();
  workload_.switches = &cluster_->client_switches();
  choose_workloads();
  progress_.demands = workload::Progress::Demands{};
  evidence_.effective = effective_settings({.cluster = options_.cluster, .workload = workload_});
  cluster_->invariants().promise(promises_of(evidence_.effective));
  client_ = &world().add_client(client_host(1));
}

// Several workloads share the topics, but each has process numbers, record values and random streams of its own.
void Trial::choose_workloads() {
  constexpr std::uint16_t kProcessesEach = 1000;
  const bool two_senders = workload_.sections.contains("eos") && workload_.sections.contains("txn");
  if (two_senders) workload_.value_stride = 2;
  for (const std::string& name : workload::section_names()) {
    if (!workload_.sections.contains(name)) continue;
    auto chosen = workload::choose_workload(name, workload_, "workload");
    ORDEAL_CHECK(chosen.has_value(), "{}", chosen.error().to_string());
    workload_ = (*chosen)->config;
    workload::LogConfig& own = (*chosen)->config;
    own.process_base += kProcessesEach * chosen_.size();
    own.seed += chosen_.size() << 48;
    if (two_senders && name == "txn") {  // a pipeline's source must end with a record, or its drain never completes
      own.value_offset = 1;
      std::erase_if(own.topics, [this](const workload::TopicSpec& topic) { return topic.name == workload_.produce_to; });
      std::erase((*chosen)->workers.group.topics, workload_.produce_to);
    }
    chosen_.push_back(std::move(*chosen));
  }
  ORDEAL_CHECK(std::ranges::is_partitioned(chosen_, [](const auto& one) { return one->workers.send; }));
}

// Frames of client tasks refer to the driver, and the driver to the world: frames first, the world last.
Trial::~Trial() {
  world().drop_clients();
  workers_.clear();
  probes_.clear();
  topic_probe_.reset();
  auditor_.reset();
  guests_.clear();
  driver_.reset();
  cluster_.reset();
}

Status Trial::prepare() {
  cluster_->start_all();
  if (!cluster_->wait_ready(kReadyBound))
    return fail(Errc::timed_out, "the cluster did not start: " + cluster_->why_not_whole());
  const workload::MakeRecorder make = [](history::Header header) -> Result<std::unique_ptr<history::Recorder>> {
    return history::Recorder::in_memory(std::move(header));
  };
  driver_ = std::make_unique<workload::EnvDriver>(*client_, workload_, "c1", make, progress_);
  int next_host = 2;  // producers and readers are on the first
  for (const auto& chosen : chosen_) {
    workers_.push_back(std::make_unique<SimWorkers>(
        world(), *chosen, next_host, make, progress_,
        [this](const TopicPartition& at) { return cluster_->invariants().high_watermark(at); }));
    next_host += static_cast<int>(workers_.back()->hosts().size());
  }
  ORDEAL_TRY(driver_->open(true, workers_.empty() ? 0 : workers_.front()->senders()));
  const auto created =
      cluster_->result_of(*client_, driver_->create_topics(world().now() + kReadyBound), "topics", kReadyBound + 1s);
  if (!created) return fail(Errc::timed_out, "the topics were not created in time");
  ORDEAL_TRY(*created);
  if (!workers_.empty()) ORDEAL_TRY(prepare_workers());
  if (!cluster_->wait_whole(kReadyBound))
    return fail(Errc::timed_out, "the topics did not become fully replicated: " + cluster_->why_not_whole());
  ORDEAL_TRY(start_probes());
  if (options_.recreate_topic) {
    topic_probe_ = std::make_unique<TopicProbe>(*cluster_);
    ORDEAL_TRY(topic_probe_->start());
  }
  if (!AclProbe::wanted(options_.cluster.config)) return {};
  acl_probe_ = std::make_unique<AclProbe>(*cluster_, workload_.topics.at(0).name);
  return acl_probe_->start();
}

Status Trial::start_probes() {
  for (const std::string& kind : options_.probes) {
    const int version = workload_.sections.empty() ? 1 + static_cast<int>(workload_.seed % 2) : workload_.transaction_version;
    probes::Probe& probe = *probes_.emplace_back(make_probe(*cluster_, kind, version));
    probe.start();
    if (!cluster_->wait_until([&] { return probe.bursts() > 0 || probe.violation(); }, kReadyBound))
      return fail(Errc::timed_out, fmt::format("the {} probe completed nothing on a healthy cluster", kind));
  }
  return {};
}

Status Trial::prepare_workers() {
  SimWorkers& first = *workers_.front();
  const auto found = cluster_->result_of(first.env(), first.find_coordinators(world().now() + kReadyBound),
                                         "coordinators", kReadyBound + 5s);
  if (!found) return fail(Errc::timed_out, "no coordinator was found in time");
  if (!*found) return fail(found->error().at("coordinators"));
  for (const auto& workers : workers_) ORDEAL_TRY(workers->open(workload_.producers + 1));
  return {};
}

void Trial::pause_clients(bool paused) {
  driver_->pause_sending(paused);
  for (const auto& workers : workers_) workers->pause(paused);
}

void Trial::start_clients() {
  ORDEAL_CHECK(driver_ != nullptr, "prepare() must be called first");
  begin_phase("drive");
  driven_ = world().now();
  driver_->watch_growth();
  driver_->start();
  for (const auto& workers : workers_) workers->start();
  watching_ = true;
  watch_files();
}

void Trial::watch_files() {
  world().at(world().now() + kFilesEvery, [this] {
    if (!watching_) return;
    cluster_->invariants().check_replicas();
    watch_files();
  });
}

// Plans may count completed operations; the clients count them in Progress. The periodic checks share this timer,
// because another one would change the digests of stored simulations.
void Trial::count_operations(std::int64_t tick) {
  constexpr Duration kTick = 50ms;
  constexpr std::int64_t kTicksPerLook = 10;
  world().at(world().now() + kTick, [=, this] {
    if (!watching_) return;
    for (const std::uint64_t done = progress_.ok + progress_.fail + progress_.info; counted_ < done;)
      player_->operations(static_cast<std::int64_t>(++counted_));
    if (tick % kTicksPerLook == 0 && evidence_.phases.back().first == "drive") {
      compare_derived_state();
      demand_progress_between_faults(kTicksPerLook * kTick);
    }
    count_operations(tick + 1);
  });
}

namespace {

std::optional<balance::Layout> layout_at_rest(const meta::ImagePtr& image) {
  if (!image) return std::nullopt;
  balance::Layout layout;
  for (const auto& [id, broker] : image->brokers()) {
    if (broker.active()) layout.racks[id] = "";
  }
  for (const auto& [name, topic] : image->topics()) {
    for (PartitionId index = 0; const meta::PartitionImage& partition : topic->partitions) {
      if (partition.moving()) return std::nullopt;
      layout.replicas[{name, index++}] = partition.replicas;
    }
  }
  return layout;
}

// What a plan sets during the trial weakens what the whole of it promises.
workload::LogConfig with_settings_of(const plan::Plan& drawn, workload::LogConfig workload) {
  const std::vector<workload::TopicSpec> topics = workload.topics;
  for (const plan::Step& step : drawn.steps) {
    const bool unclean = step.verb == plan::Verb::partition_elect && step.params.unclean;
    if (step.verb != plan::Verb::topic_set && !unclean) continue;
    for (workload::TopicSpec topic : topics) {
      if (!step.params.topic.empty() && step.params.topic != topic.name) continue;
      for (const auto& [key, value] : step.params.set) {
        std::erase_if(topic.configs, [&](const auto& config) { return config.first == key; });
        topic.configs.emplace_back(key, value);
      }
      if (unclean) topic.configs.emplace_back("unclean.leader.election.enable", "true");
      workload.topics.push_back(std::move(topic));
    }
  }
  return workload;
}

}  // namespace

ClusterHooks Trial::hooks() {
  ClusterHooks hooks;
  hooks.send_request = [this](const meta::ControllerRequest& request, NodeId via) {
    return cluster_->tell_controller(request, kRequestBound, via);
  };
  // A plan's `leader` and `records.delete` mean the workload's partitions, not those that only a probe uses.
  hooks.is_hidden = [this](const std::string& topic) {
    const bool is_own = has_internal_prefix(topic) ? !chosen_.empty() : std::ranges::count(workload_.topics, topic, &workload::TopicSpec::name) > 0;
    return !is_own && (!options_.probes.empty() || options_.recreate_topic);
  };
  hooks.delete_records = [this](const TopicPartition& at) { return cluster_->delete_older_half(at); };
  hooks.pause_clients = [this](bool off) { pause_clients(off); };
  hooks.voters = [this] { return cluster_->voters().value_or(world().nodes()); };
  hooks.topic_settings = [this](const std::string& name) {
    const meta::ImagePtr image = cluster_->newest_image();
    std::map<std::string, std::string> set;
    if (const auto topic = image ? image->topic(name) : nullptr) set.insert(topic->configs.begin(), topic->configs.end());
    return set;
  };
  hooks.replicas = [this, settings = hooks.topic_settings](const TopicPartition& at) {
    const auto own = settings(at.topic);
    const auto set = own.find("min.insync.replicas");
    const auto broker = cluster_config(1, options_.cluster.nodes, options_.cluster.config);
    const meta::ImagePtr image = cluster_->newest_image();
    const meta::PartitionImage* partition = image ? image->partition(at.topic, at.partition) : nullptr;
    return std::pair(partition == nullptr || partition->moving() ? std::vector<NodeId>() : partition->replicas,
                     set == own.end() ? broker->topic_defaults.min_insync_replicas : std::stoi(set->second));
  };
  hooks.layout = [this] { return layout_at_rest(cluster_->newest_image()); };
  hooks.growing_topics = [this] {
    const meta::ImagePtr image = cluster_->newest_image();
    std::map<std::string, std::int32_t> sizes;
    for (const workload::TopicSpec& wanted : workload_.topics) {
      const auto topic = image ? image->topic(wanted.name) : nullptr;
      if (topic && std::ssize(topic->partitions) < wanted.partitions) sizes[wanted.name] = static_cast<std::int32_t>(topic->partitions.size());
    }
    return sizes;
  };
  return hooks;
}

void Trial::set_stage(const std::vector<std::string>& client_hosts, std::optional<mutation::Bug> bug,
                      std::function<void(NodeId)> stop) {
  ORDEAL_CHECK(stage_ == nullptr, "a simulation runs only one plan or script");
  stage_ = std::make_unique<SimStage>(*this, bug, client_hosts, std::move(stop), hooks());
  player_ = std::make_unique<scenario::Player>(*stage_);
}

Status Trial::play(const scenario::Scenario& scenario) {
  std::vector<std::string> hosts(1 + scenario::clients_of(scenario.script).size());
  for (int number = 0; std::string& host : hosts) host = client_host(++number);
  set_stage(hosts, mutation::find_bug(scenario.bug), [this](NodeId node) { cluster_->stop(node); });
  return player_->play(scenario);
}

void Trial::drive(plan::Plan drawn, Duration time) {
  evidence_.effective =
      effective_settings({.cluster = options_.cluster, .workload = with_settings_of(drawn, workload_)});
  cluster_->invariants().promise(promises_of(evidence_.effective));
  std::vector<std::string> hosts{client_host(1)};
  for (const auto& workers : workers_) std::ranges::copy(workers->hosts(), std::back_inserter(hosts));
  const std::vector<mutation::Bug>& bugs = options_.cluster.mutations;
  set_stage(hosts, bugs.empty() ? std::nullopt : std::optional(bugs.front()), [this](NodeId node) {
    if (world().state(node) == NodeState::running) cluster_->stop(node);
  });
  count_operations();
  player_->start(std::move(drawn));
  world().run_for(time);
}

TrialResult Trial::give_up(std::string why) {
  watching_ = false;
  result_.trouble = std::move(why);
  close_books();
  keep_evidence();
  return std::move(result_);
}

// The rest of the world would have to go on with a broker whose state nobody knows, so it is not played.
TrialResult Trial::to_the_end(const std::function<TrialResult()>& course) {
  const AssertedInvariants asserted(world(), cluster_->invariants().breaches());
  try {
    return course();
  } catch (const NodeEnded& ended) {
    watching_ = false;
    result_.violations.push_back({ended.invariant, fmt::format("node {}: {}", ended.node, ended.why), world().now()});
    if (driver_ && evidence_.history.files.empty())
      for (history::Recorder* recorder : driver_->recorders()) evidence_.history.files.push_back(recorder->to_memory());
    close_books();
    keep_evidence();
    return std::move(result_);
  }
}

TrialResult Trial::run(TrialOptions options, plan::Plan drawn, Duration time) {
  Trial trial(std::move(options));
  return trial.to_the_end([&] {
    const Status ready = trial.prepare();
    if (!ready) {  // without any fault: that is the brokers' failure, not the harness'
      trial.result_.violations.push_back({"NotReady", ready.error().text, trial.world().now()});
      return trial.give_up(ready.error().text);
    }
    trial.start_clients();
    trial.drive(std::move(drawn), time);
    if (const Status& sound = trial.player_->condition_error(); !sound) return trial.give_up(sound.error().text);
    return trial.finish();
  });
}

}  // namespace ordeal::sim
