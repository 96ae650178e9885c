// Follows the file of script orders, and implements the commands `script` and `scenario`.
#include "workloads/program/commands/orders.h"

#include "broker/base/json.h"
#include "workloads/program/commands/env_thread.h"
#include "workloads/program/kinds.h"
#include "workloads/program/modest.h"
#include "workloads/script/admin.h"

namespace ordeal::program {

workload::MakeRecorder recorders_in(const std::string& directory) {
  return [directory](history::Header header) {
    const std::string path = directory + "/" + header.writer + ".ohist";
    return history::Recorder::create(path, std::move(header));
  };
}

Orders::Orders(env::Env& env, const Arguments& arguments, const workload::LogConfig& config,
               workload::Progress& progress, workload::Drive* drive, workload::EnvDriver* sends)
    : env_(env),
      arguments_(arguments),
      config_(config),
      progress_(progress),
      drive_(drive),
      sends_(sends),
      orders_(arguments.orders),
      states_(arguments.state),
      tasks_(env.scheduler) {}

Status Orders::start() {
  if (!orders_ && !arguments_.orders.empty())
    return fail(Errc::not_found, "--orders " + arguments_.orders + ": cannot be read");
  tasks_.spawn(follow(), "orders");
  return {};
}

env::Task<> Orders::follow() {
  std::string line;
  std::int64_t count = 0;
  while (state_written_ && co_await tasks_.sleep_for(2ms)) {
    orders_.clear();
    for (std::string more; std::getline(orders_, more);) {
      line += more;
      if (!orders_.eof()) tasks_.spawn(carry_out(try_json(std::exchange(line, {})), ++count), "order");
    }
    state_written_ = states_.record(env_.scheduler.now(), arguments_.host, state());
  }
}

env::Task<> Orders::carry_out(nlohmann::json order, std::int64_t number) {
  taken_ = number;
  Status result;
  try {
    result = co_await obey(&order);
  } catch (const nlohmann::json::exception& error) {
    result = fail(Errc::invalid_argument, fmt::format("{}:{}: {}", arguments_.orders, number, error.what()));
  }
  if (number < completed_) co_return;  // the script did not wait for it
  completed_ = number;
  result_ = std::move(result);
}

env::Task<Status> Orders::obey(const nlohmann::json* order) {
  if (order->contains("client")) {
    if (!client_) {
      const auto made = workload::ScriptedClient::make(*order, env_, config_, progress_, recorders_in(arguments_.out));
      if (!made) co_return fail(made.error());
      client_ = *made;
    }
    co_return client_->obey(*order);
  }
  if (drive_ == nullptr) co_return fail(Errc::invalid_argument, arguments_.host + " has no workload");
  if (order->at("verb") == "clients") {
    drive_->pause(order->at("paused"));
    co_return Status{};
  }
  if (order->at("verb") == "send") {
    const workload::SendOrder wanted = workload::send_order(*order);
    const auto burst = sends_->send(wanted.to, wanted.count, wanted.acks, wanted.within);
    if (!burst) co_return fail(burst.error());
    while (!(*burst)->done) co_await env_.scheduler.sleep_for(1ms);
    co_return Status{};
  }
  client::ClusterOptions options = workload::native_cluster_options(config_, "script-admin");
  const auto via = order->value("via", std::size_t{0});
  if (via >= 1 && via <= config_.bootstrap.size()) options.bootstrap = {config_.bootstrap[via - 1]};
  client::NativeCluster cluster(env_, options);
  const Status done = co_await workload::administer(&cluster, order);
  cluster.close();
  co_return done;
}

nlohmann::json Orders::state() const {
  nlohmann::json state;
  state["orders"] = {{"taken", taken_}, {"answered", completed_}};
  if (!result_) {
    const Error& error = result_.error();
    state["orders"][error.code == Errc::invalid_argument || error.code == Errc::not_found ? "mistake" : "unmet"] =
        error.text;
  }
  const std::uint64_t ended = progress_.ok + progress_.fail + progress_.info;
  const std::uint64_t sent = progress_.invoked;
  state["records"] = {
      {"sent", sent}, {"acked", progress_.ok.load()}, {"unacked", sent - ended}, {"consumed", progress_.reads.load()}};
  if (client_) state["client"] = client_->state();
  return state;
}

env::Task<Status> Orders::stop() {
  co_await tasks_.close();
  Status left;
  if (client_) left = co_await client_->leave();
  if (!left && left.error().code != Errc::timed_out) co_return left;
  if (!left) say({{"event", "unserved"}, {"text", left.error().text}});
  co_return state_written_;
}

// NOLINTBEGIN(misc-const-correctness,performance-unnecessary-value-param): clang-tidy 19 sees none of the changes here
int run_script_client(const Arguments& arguments, workload::LogConfig config, int signals) {
  mutation::Switches switches;
  for (const mutation::Bug bug : config.mutations) switches.turn_on(bug);
  config.switches = &switches;
  workload::Progress progress;
  EnvThread world;
  learn_versions(world, config, "native", client::native_speaks());
  Orders orders(world.env(), arguments, config, progress, nullptr, nullptr);
  if (const Status started = world.call([&] { return orders.start(); }); !started)
    return harness_failure(started.error());
  while (!signalled(signals)) std::this_thread::sleep_for(20ms);
  if (const Status ended = world.await([&] { return orders.stop(); }); !ended) return harness_failure(ended.error());
  say_done(config);
  return 0;
}
// NOLINTEND(misc-const-correctness,performance-unnecessary-value-param)

int run_scenario(const std::string& scenario) try {
  const nlohmann::json given = parse_json(scenario);
  const int nodes = given.at("cluster").at("nodes");
  const auto config = workload::workload_of(given.value("workload", nlohmann::json::object()), nodes);
  const auto chosen =
      config ? workload::choose_workload(workload::workload_name(*config), *config, "workload") : fail(config.error());
  if (!chosen) throw std::invalid_argument(chosen.error().text);
  ConfigMap brokers = workload::modest_brokers(nodes);
  if (!config->sections.empty()) brokers.merge(workload::quick_coordinators(*config));
  say({{"name", (*chosen)->name},
       {"workload", parse_json(workload::workload_json(*config).dump())},
       {"brokers", brokers}});
  return 0;
} catch (const std::exception& error) {
  fmt::print(stderr, "{}\n", error.what());
  return kExitUsage;
}

}  // namespace ordeal::program
