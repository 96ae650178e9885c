// Starts and stops the native clients of one workload on the Env's thread.
#include "workloads/program/commands/native_drive.h"

namespace ordeal::program {
namespace {

workload::LogConfig without_watcher(workload::LogConfig config) {
  config.list_end_interval_ms = 0;  // the host has one for all its workloads
  return config;
}

}  // namespace

NativeDrive::NativeDrive(EnvThread& world, const workload::Chosen& chosen, std::int16_t transaction_version,
                         const std::string& host, const workload::MakeRecorder& make_recorder,
                         workload::Progress& progress)
    : world_(world),
      chosen_(chosen),
      plain_(world.env(), without_watcher(chosen.config), host, make_recorder, progress),
      workers_(world.env(), chosen.config, {chosen.config.switches, transaction_version}, host, make_recorder),
      plan_(workload::plan_of(chosen, workers_.family(), host, progress)) {}

NativeDrive::~NativeDrive() {
  left_ = 0;
  if (running_) std::ignore = world_.await([this] { return wind_down(); });  // another failure is being reported
}

Status NativeDrive::start() {
  return world_.call([this]() -> Status {
    workload::HostPlan plan = plan_;
    if (plan.left) plan.left = [this] { return left_.load(); };  // the query blocks a thread, so finish() runs it
    ORDEAL_TRY(plain_.open(false, plan.workers_send ? plan.workers : 0));
    ORDEAL_TRY(workers_.open(plan, 0, plan.workers, chosen_.config.producers));
    plain_.start();
    workers_.start();
    running_ = true;
    return {};
  });
}

void NativeDrive::pause(bool paused) {
  plain_.pause_sending(paused);
  workers_.pause(paused);
}

bool NativeDrive::failed() const {
  return !world_.call([this] { return plain_.failure() ? workers_.failure() : plain_.failure(); });
}

env::Task<Status> NativeDrive::wind_down() {
  co_await plain_.stop_sending();
  sent_ = true;
  const Status worked = co_await workers_.finish();
  const Status read = co_await plain_.stop();
  while (workers_.draining()) co_await world_.env().scheduler.sleep_for(10ms);
  co_return worked ? read : worked;
}

Status NativeDrive::finish() {
  running_ = false;
  const auto query_left = [this] {
    if (plan_.left && sent_) left_ = plan_.left().value_or(left_.load());
  };
  return world_.await([this] { return wind_down(); }, query_left);
}

}  // namespace ordeal::program
