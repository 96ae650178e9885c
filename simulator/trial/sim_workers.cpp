#include "simulator/trial/sim_workers.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/wire/error_codes.h"
#include "broker/wire/messages/metadata.h"
#include "simulator/trial/sim_cluster.h"
#include "workloads/audit/audit_offsets.h"
#include "workloads/recording/native.h"

namespace ordeal::sim {

namespace {

constexpr Duration kPause = 100ms;

}  // namespace

SimWorkers::SimWorkers(World& world, const workload::Chosen& chosen, int first_host,
                       workload::MakeRecorder make_recorder, workload::Progress& progress, EndOf end_of)
    : world_(world), chosen_(chosen), first_host_(first_host), progress_(progress), end_of_(std::move(end_of)) {
  client::NativeFamilyOptions options;
  options.switches = chosen.config.switches;
  options.protocol = chosen.config.protocol;
  options.transaction_version = static_cast<std::int16_t>(chosen.config.transaction_version);
  for (std::int32_t i = 0; i < std::max(1, chosen.workers.count); ++i) {
    Host host;
    host.name = client_host(first_host + i);
    host.env = &world.add_client(host.name);
    host.workers = std::make_unique<workload::EnvWorkers>(*host.env, chosen.config, options,
                                                          fmt::format("c{}", first_host + i), make_recorder);
    host.ended = std::make_shared<std::optional<Status>>();
    hosts_.push_back(std::move(host));
  }
}

env::Task<Status> SimWorkers::find_coordinators(Instant deadline) {
  auto cluster = std::make_unique<client::NativeCluster>(
      *hosts_.front().env, workload::native_cluster_options(chosen_.config, "coordinators"));
  Status found;
  for (const std::int8_t type : {std::int8_t{0}, std::int8_t{1}}) {  // of a group, of a transactional id
    while (true) {
      wire::FindCoordinatorRequest request;
      request.key = "any";
      request.key_type = type;
      auto reply = co_await cluster->call_any(std::move(request), deadline, 3);
      if (reply && reply->error_code == wire::ErrorCode::none) break;
      if (world_.now() >= deadline) {
        found = fail(Errc::timed_out, reply ? std::string(wire::error_name(reply->error_code)) : reply.error().text);
        break;
      }
      co_await hosts_.front().env->scheduler.sleep_for(kPause);
    }
  }
  cluster->close();
  co_return found;
}

Status SimWorkers::open(std::int32_t senders_before) {
  const std::int32_t all = chosen_.workers.count;
  for (std::int32_t i = 0; i < static_cast<std::int32_t>(hosts_.size()); ++i) {
    workload::EnvWorkers& workers = *hosts_[static_cast<std::size_t>(i)].workers;
    workload::HostPlan plan =
        workload::plan_of(chosen_, workers.family(), fmt::format("c{}", first_host_ + i), progress_);
    drains_ = plan.left != nullptr;
    if (drains_) plan.left = [this] { return left_; };
    ORDEAL_TRY(workers.open(std::move(plan), i, std::min(1, all - i), senders_before));
  }
  return {};
}

void SimWorkers::start() {
  for (Host& host : hosts_) host.workers->start();
}

void SimWorkers::pause(bool paused) {
  for (Host& host : hosts_) host.workers->pause(paused);
}

// Of a pipeline's source, what its group has not committed: one host asks for all.
void SimWorkers::look_at_rest() {
  workload::EnvWorkers& asking = *hosts_.front().workers;
  client::GroupSettings settings;
  settings.bootstrap = chosen_.config.bootstrap;
  settings.client_id = "lag";
  settings.request_timeout_ms = chosen_.config.request_timeout_ms;
  settings.isolation = "read_committed";
  settings.group = chosen_.workers.group.group;
  const std::vector<TopicPartition> objects = chosen_.config.objects();
  std::vector<std::size_t> source;
  for (std::size_t i = 0; i < objects.size(); ++i)
    if (std::ranges::count(chosen_.workers.group.topics, objects[i].topic) > 0) source.push_back(i);
  const auto group = asking.family().member(settings, objects, nullptr);
  while (group && !finished()) {
    const auto held = (*group)->committed(source, settings.request_timeout_ms);
    if (held) {
      std::int64_t left = 0;
      for (const client::Position& position : *held)
        left += std::max<Offset>(0, end_of_(objects[position.object]) - std::max<Offset>(0, position.offset));
      left_ = left;
    }
    asking.fibers().sleep_for(300ms);
  }
}

void SimWorkers::finish() {
  if (drains_)
    world_.spawn(env(), hosts_.front().workers->fibers().run([this] { look_at_rest(); }), "lag");
  for (Host& host : hosts_) world_.spawn(*host.env, hold_result(host.workers->finish(), host.ended), "stop workers");
}

bool SimWorkers::finished() const {
  return std::ranges::all_of(hosts_, [](const Host& host) { return host.ended->has_value(); });
}

Duration SimWorkers::longest_finish() const { return hosts_.front().workers->longest_finish(); }

Status SimWorkers::failure() const {
  for (const Host& host : hosts_) {
    if (host.ended->has_value() && !**host.ended) return **host.ended;
  }
  return {};
}

env::Task<> SimWorkers::audit(const workload::LogConfig& whole, std::uint16_t process, history::Recorder* into) {
  workload::EnvWorkers* const asking = hosts_.front().workers.get();
  return asking->fibers().run([this, &whole, asking, process, into] {
    if (const workload::AuditedGroup& group = chosen_.workers.group; !group.topics.empty())
      (void)workload::audit_committed(whole, group, asking->family(), process, *into);  // it notes a failure
  });
}

std::vector<std::string> SimWorkers::hosts() const {
  std::vector<std::string> names;
  for (const Host& host : hosts_) names.push_back(host.name);
  return names;
}

std::int32_t SimWorkers::senders() const { return chosen_.workers.send ? chosen_.workers.count : 0; }

std::vector<history::Recorder*> SimWorkers::recorders() const {
  std::vector<history::Recorder*> all;
  for (const Host& host : hosts_) {
    for (history::Recorder* recorder : host.workers->recorders()) all.push_back(recorder);
  }
  return all;
}

}  // namespace ordeal::sim
