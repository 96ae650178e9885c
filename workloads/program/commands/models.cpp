// The command `models`, which runs protocol probes against real brokers. SIGTERM means that the cluster has recovered
// from the last fault. The probes then check their progress, and end.
#include <fmt/format.h>

#include <list>
#include <nlohmann/json.hpp>

#include "broker/base/json.h"
#include "workloads/probes/kinds.h"
#include "workloads/probes/probe.h"
#include "workloads/probes/remote_view.h"
#include "workloads/program/commands/commands.h"
#include "workloads/program/commands/env_thread.h"

namespace ordeal::program {
namespace {

constexpr int kViolationsMax = 20;  // per probe

struct ModelsConfig {
  std::map<NodeId, Endpoint> brokers;
  probes::BrokerProfile profile;
  std::vector<std::string> kinds;
  int transaction_version = 1;
  Duration stall{};
};

void report_missed(const std::string& kind, const std::string& why) {
  say({{"event", "missed"}, {"probe", kind}, {"why", why}});
}

Result<ModelsConfig> parse_models_config(const std::string& text) try {
  const nlohmann::json given = parse_json(text);
  ModelsConfig config{.profile = {{},
                                  given.at("is_ordeal"),
                                  given.at("guest_prefix"),
                                  given.at("versions"),
                                  given.at("is_foreign"),
                                  given.at("has_short_timers")},
                      .kinds = given.at("kinds"),
                      .transaction_version = given.at("transaction_version"),
                      .stall = 1s * given.at("stall_s").get<int>()};
  for (const nlohmann::json& broker : given.at("brokers"))
    config.brokers[broker.at("id")] = {broker.at("host"), broker.at("port")};
  if (config.brokers.empty()) return fail(Errc::invalid_argument, "there are no brokers");
  for (const std::string& kind : config.kinds)
    if (std::ranges::count(probes::kProbeKinds, kind) == 0)
      return fail(Errc::invalid_argument, "there is no probe " + kind);
  Result<BrokerConfig> settings = make_broker_config(given.at("settings"));
  if (settings) {
    config.profile.config = std::move(*settings);
  } else {  // another broker may allow values that Ordeal's does not
    for (const std::string& kind : std::exchange(config.kinds, {}))
      report_missed(kind, "the models do not support a setting: " + settings.error().text);
  }
  return config;
} catch (const nlohmann::json::exception& error) {
  return fail(Errc::invalid_argument, error.what());
}

class ReportedProbe {
 public:
  ReportedProbe(env::Env& env, const ModelsConfig& config, const std::string& kind)
      : probe_({env, std::make_unique<probes::RemoteView>(env, config.brokers, config.profile), config.profile}, kind,
               config.transaction_version),
        stall_(config.stall),
        is_guest_(!config.profile.guest_prefix.empty()),
        is_foreign_(config.profile.is_foreign) {
    probe_.stop_reconfiguring();  // the trial's faults move the leaders
    probe_.start();
  }

  // Returns true once the probe has ended.
  bool poll(Instant now, bool is_healthy) {
    if (has_ended_) return true;
    const bool has_progressed = std::exchange(bursts_, probe_.bursts()) != probe_.bursts();
    if (has_progressed) say({{"event", "burst"}, {"probe", probe_.kind()}});
    if (const auto& violation = probe_.violation()) {
      report(*violation);
      const bool would_recur = violation->invariant == probes::kNotPermitted || probe_.kind() == "admin";
      if (is_healthy || would_recur || ++violations_ == kViolationsMax) return end();
      probe_.start();
    }
    if (!is_healthy) return false;
    has_recovered_ |= has_progressed && deadline_ != kForever;
    deadline_ = std::min(deadline_, now + stall_);
    probes::RetriableFailures& failures = probe_.failures();
    failures.begin_healthy();
    probe_.tolerate_slow_brokers();
    if (const auto lasting = failures.lasting()) {
      report({"NoProgress", *lasting, now});
    } else if (now < deadline_ && (!has_recovered_ || failures.has_strong_suspect())) {
      return false;
    } else if (!has_recovered_) {
      const std::string last = probe_.steps().empty()
                                   ? "its topic or coordinator has no leader on which the brokers agree"
                                   : "its last step: " + probe_.steps().back();
      const auto text = fmt::format("the {} probe completed nothing on a healthy cluster; {}", probe_.kind(), last);
      if (is_foreign_)  // its model may wait for something that only Kafka does
        report_missed(probe_.kind(), text);
      else
        report({"NoProgress", text, now});
    }
    return end();
  }

 private:
  bool end() {
    probe_.stop();
    has_ended_ = true;
    return true;
  }

  // On a user's cluster, a probe that has never worked may lack access to the internal topics.
  void report(const probes::Violation& violation) const {
    if (violation.invariant == probes::kNotPermitted ||
        (violation.invariant == "NoProgress" && is_guest_ && bursts_ == 0))
      return report_missed(probe_.kind(), violation.text);
    say({{"event", "violation"},
         {"probe", probe_.kind()},
         {"invariant", violation.invariant},
         {"text", violation.text},
         {"circumstance", violation.circumstance},
         {"t", violation.at.time_since_epoch().count()},
         {"steps", probe_.steps()}});
  }

  probes::Probe probe_;
  Duration stall_;
  bool is_guest_;
  bool is_foreign_;
  Instant deadline_ = kForever;
  std::uint64_t bursts_ = 0;
  int violations_ = 0;
  bool has_recovered_ = false;
  bool has_ended_ = false;
};

// It ends the process, because the probes' tasks may still be waiting for responses.
env::Task<Status> run_until_checked(env::Env* env, const ModelsConfig* config, int signals) {
  std::list<ReportedProbe> running;
  for (const std::string& kind : config->kinds) running.emplace_back(*env, *config, kind);
  for (bool is_healthy = false, have_ended = false; !(is_healthy && have_ended);) {
    co_await env->scheduler.sleep_for(100ms);
    is_healthy = is_healthy || signalled(signals);
    have_ended = true;
    for (ReportedProbe& probe : running) have_ended &= probe.poll(env->scheduler.now(), is_healthy);
  }
  say({{"event", "done"}});
  std::_Exit(0);
}

}  // namespace

int run_models(const std::string& text, int signals) {
  const Result<ModelsConfig> config = parse_models_config(text);
  if (!config) {
    fmt::print(stderr, "ordeal-workload: {}\n", config.error().text);
    return kExitUsage;
  }
  EnvThread world;
  return world.await([&] { return run_until_checked(&world.env(), &*config, signals); }) ? 0 : kExitHarness;
}

}  // namespace ordeal::program
