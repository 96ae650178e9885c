// The commands of the control loop that act on processes, plans and faults.
#include <fmt/format.h>
#include <signal.h>

#include <algorithm>

#include "faults/plan/conditions.h"
#include "faults/plan/draw.h"
#include "faults/plan/plan_file.h"
#include "faults/real/clock.h"
#include "faults/real/evidence.h"
#include "faults/real/nemesis.h"
#include "faults/scenario/refusals.h"

namespace ordeal::nemesis {

using nlohmann::json;

namespace {

SpawnSpec spec_of(const json& command) {
  SpawnSpec spec;
  spec.argv = command.at("argv").get<std::vector<std::string>>();
  spec.env = command.value("env", std::map<std::string, std::string>());
  spec.cwd = command.value("cwd", "");
  spec.stdin_path = command.value("stdin", "");
  spec.stdout_path = command.value("stdout", "");
  spec.stderr_path = command.value("stderr", "");
  return spec;
}

}  // namespace

Result<plan::Plan> plan_of(const json& value) {
  if (value.is_string()) {
    const std::string text = value;
    if (const auto builtin = plan::builtin_plan_text(text)) return plan::parse_plan(*builtin, text);
    return plan::parse_plan(text, "plan");
  }
  return plan::parse_plan(value.dump(), "plan");
}

// ---- processes ----

void Nemesis::spawn(const json& command, const json& re) {
  Managed managed;
  managed.id = command.at("id").get<std::string>();
  managed.host = command.value("host", managed.id);
  const std::string kind = command.value("kind", managed.host.starts_with('n') ? "node" : "client");
  managed.node = kind == "node";
  managed.spare = kind == "spare";
  managed.service = kind == "service";
  managed.supervised = kind == "app" || managed.service;
  managed.app = kind == "app" || managed.spare;
  if (!managed.node && !managed.app && !managed.service && kind != "client") {
    return journal_.refuse(re, "`kind` must be node, client, app, spare or service, not '" + kind + "'");
  }
  if (managed.node && !world_.view.metadata.contains(managed.host) &&
      std::find(world_.view.nodes.begin(), world_.view.nodes.end(), managed.host) == world_.view.nodes.end()) {
    return journal_.refuse(re, fmt::format("a node must run on a node host, not on '{}'", managed.host));
  }
  managed.port = command.value("port", static_cast<std::uint16_t>(managed.node ? 9092 : 0));
  managed.launcher = command.value("launcher", false);
  managed.ready_timeout = std::chrono::milliseconds(command.value("ready_timeout_ms", 30'000));
  managed.clean_codes = command.value("clean_codes", managed.clean_codes);
  managed.startup_failure = command.value("startup_failure", "");
  managed.spec = spec_of(command);
  managed.other_argv = command.value("other_argv", managed.other_argv);
  // Clients are Ordeal's own programs, and a launcher lives as long as its container.
  if (kind != "client" && !managed.launcher) managed.spec.lifetime = Lifetime::all_processes;
  if (const std::string trace = command.value("trace", ""); !trace.empty()) follow({{managed.id, trace}});
  auto added = world_.add(std::move(managed));
  if (!added) return journal_.refuse(re, added.error().text);
  Managed& process = **added;
  if (process.spare) return journal_.reply(re, json::object());
  if (const Status started = world_.start(process); !started) return journal_.refuse(re, started.error().text);
  const bool wait = command.value("wait", false);
  const pid_t pid = process.process->pid();
  if (!wait) journal_.reply(re, {{"pid", pid}});
  world_.when_serving(process, process.ready_timeout, [this, re, wait, pid](const Result<Duration>& served) {
    if (!wait) return;
    if (!served) return journal_.refuse(re, served.error().text);
    journal_.reply(re, {{"pid", pid}, {"serving_ms", ms(*served)}});
  });
}

void Nemesis::reply_on_exit(Managed& managed, const json& re, std::optional<Duration> timeout) {
  const auto replied = std::make_shared<bool>(false);
  world_.when_exited(managed, [this, &managed, re, replied](const ExitStatus& status) {
    if (std::exchange(*replied, true)) return;
    json fields = exit_fields(status);
    fields["killed"] = managed.killed_late;
    journal_.reply(re, std::move(fields));
  });
  if (*replied || !timeout) return;
  loop_.call_at(now() + *timeout, [this, id = managed.id, re, replied] {
    if (!std::exchange(*replied, true)) journal_.refuse(re, id + " is still running");
  });
}

void Nemesis::stop_process(const json& command, const json& re) {
  const std::string id = command.at("id");
  Managed* managed = world_.find(id);
  const auto signal = signal_number(command.value("signal", "TERM"));
  if (managed == nullptr) return journal_.refuse(re, "unknown process '" + id + "'");
  if (!signal) return journal_.refuse(re, "unknown signal");
  world_.set_supervised(*managed, false);
  managed->harmed = false;
  if (managed->running()) {
    if (managed->paused) {
      (void)managed->process->signal(SIGCONT);  // a stopped process would not see the signal
      world_.set_paused(*managed, false);
    }
    const std::chrono::milliseconds timeout(command.value("timeout_ms", 10'000));
    if (const Status sent = world_.stop(*managed, *signal, timeout); !sent) return journal_.refuse(re, sent.error().text);
  }
  reply_on_exit(*managed, re, std::nullopt);
}

void Nemesis::wait_process(const json& command, const json& re) {
  const std::string id = command.at("id");
  Managed* managed = world_.find(id);
  if (managed == nullptr) return journal_.refuse(re, "unknown process '" + id + "'");
  reply_on_exit(*managed, re, std::chrono::milliseconds(command.value("timeout_ms", 3'600'000)));
}

void Nemesis::signal_process(const json& command, const json& re) {
  const std::string id = command.at("id");
  Managed* managed = world_.find(id);
  const auto signal = signal_number(command.at("signal").get<std::string>());
  if (managed == nullptr || !managed->running()) return journal_.refuse(re, "'" + id + "' is not running");
  if (!signal) return journal_.refuse(re, "unknown signal");
  if (const Status sent = managed->process->signal(*signal); !sent) return journal_.refuse(re, sent.error().text);
  journal_.reply(re, json::object());
}

void Nemesis::exec(const json& command, const json& re) {
  const auto reply = [this, re](const World::Ran& ran) {
    json fields = exit_fields(ran.status);
    fields.update({{"stdout", ran.output}, {"stderr", ran.errors}, {"timed_out", ran.timed_out}});
    journal_.reply(re, std::move(fields));
  };
  const Status begun = world_.run(spec_of(command), command.at("host").get<std::string>(), command.value("input", ""),
                                  std::chrono::milliseconds(command.value("timeout_ms", 10'000)), reply);
  if (!begun) journal_.refuse(re, begun.error().text);
}

// ---- plans and faults ----

void Nemesis::plan_start(const json& command, const json& re) {
  if (script_ || !plan_over_) return journal_.refuse(re, "a plan is already running");
  auto plan = plan_of(command.at("plan"));
  if (!plan) return journal_.refuse(re, plan.error().text);
  if (const Status able = world_.can_do(*plan); !able) {
    return journal_.refuse(re, able.error().text);
  }
  if (const auto refused = scenario::refusals(*plan, plan::Depth::state); !refused.empty()) {
    return journal_.refuse(re, refused[0].what + ": " + refused[0].why);
  }
  RealStage::Wiring wiring{.states = command.value("states", std::vector<std::string>())};
  if (wiring.states.empty() && !plan::conditions_of(*plan).empty()) return journal_.refuse(re, "conditions need `states`");
  Duration time = plan->time.value_or(60s);
  if (command.contains("time")) {
    const auto given = plan::parse_duration(command["time"].get<std::string>());
    if (!given) return journal_.refuse(re, given.error().text);
    time = *given;
  }
  const std::uint64_t seed = command.contains("seed") ? command["seed"].get<std::uint64_t>() : plan->seed.value_or(1);
  const plan::Plan drawn = plan::draw(*plan, seed, time);
  if (const Status fits = plan::check_step_count(drawn); !fits) return journal_.refuse(re, fits.error().text);
  if (const json before = injector_.active(); !before.empty()) {
    return journal_.refuse(re, "some faults are still active: " + before.dump());
  }
  injector_.start_afresh(drawn.loss);
  if (command.contains("traces")) follow(command["traces"]);
  journal_.event("plan.start", {{"name", drawn.name}, {"seed", drawn.seed.value_or(0)}, {"steps", drawn.steps.size()}});
  json steps = json::array();
  for (const plan::Step& step : drawn.steps) {
    steps.push_back(plan::to_json(step));
    journal_.event("fault.plan", {{"id", step.id}, {"kind", plan::verb_name(step.verb)}, {"spec", steps.back()}});
  }
  journal_.reply(re, {{"steps", steps}, {"seed", seed}, {"plan", plan::to_json(drawn)}});
  plan_ = std::make_unique<RealStage>(loop_, world_, injector_, std::move(wiring));
  plan_over_ = false;
  plan_->start_plan(drawn, plan->steps.size());
}

void Nemesis::plan_stop(const json& re) {
  if (!plan_) return journal_.refuse(re, "no plan was started");
  plan_stops_.push_back(re);
  plan_->player().finish();
  end_plan_if_done();
}

void Nemesis::end_plan_if_done() {
  if (!plan_->player().done()) return;
  const plan::Plan& played = *plan_->player().plan();
  if (!std::exchange(plan_over_, true)) journal_.event("plan.done", {{"name", played.name}, {"summary", plan_summary()}});
  for (const json& re : std::exchange(plan_stops_, {}))
    journal_.reply(re, {{"summary", plan_summary()}, {"plan", plan::to_json(played)}});
}

void Nemesis::script_play(const json& command, const json& re) {
  if (script_ || !plan_over_ || !injector_.active().empty()) return journal_.refuse(re, "faults are already scheduled");
  const auto read = scenario::parse_scenario(command.at("scenario").get<std::string>(), command.value("origin", "scenario"));
  if (!read) return journal_.refuse(re, read.error().text);
  if (read->cluster.nodes != std::ssize(world_.view.nodes)) return journal_.refuse(re, "the scenario has a different number of nodes");
  if (const auto refused = scenario::refusals(*read, plan::Depth::state); !refused.empty()) {
    return journal_.refuse(re, refused[0].what + ": " + refused[0].why);
  }
  plan::Plan needs = scenario::faults_as_plan(read->script);
  needs.name = read->name;
  if (const Status able = world_.can_do(needs); !able) return journal_.refuse(re, able.error().text);
  RealStage::Wiring wiring{command.at("states"), command.at("orders"), std::clamp(command.value("patience", 1), 1, 100)};
  injector_.start_afresh(plan::Loss::any);
  script_ = std::make_unique<RealStage>(loop_, world_, injector_, std::move(wiring));
  loop_.call_at(now(), [this, re, played = *read] {  // not from within the reading of commands, which goes on meanwhile
    journal_.event("script.start", {{"name", played.name}});
    const Status ended = script_->play(played);
    json outcome = json::object();
    if (!ended) outcome[ended.error().code == Errc::timed_out ? "unmet" : "mistake"] = ended.error().text;
    journal_.event("script.done", outcome);
    journal_.reply(re, outcome);
    while (!script_stop_) {
      if (!loop_.round(kForever)) return;
    }
    const Status whole = script_->heal_and_resume();
    json unproven = whole ? json::array() : json::array({whole.error().text});
    for (const auto& [id, fault] : injector_.faults()) {
      if (fault->outcome == Fault::Outcome::failed) unproven.push_back(plan::describe(fault->step) + ": " + fault->evidence);
    }
    script_.reset();
    journal_.reply(*std::exchange(script_stop_, std::nullopt), {{"unproven", unproven}});
  });
}

void Nemesis::script_stop(const json& re) {
  if (!script_ || script_stop_) return journal_.refuse(re, "no script is running");
  script_stop_.emplace(re);
  script_->interrupt();
}

void Nemesis::fault_begin(const json& command, const json& re) {
  if (script_) return journal_.refuse(re, "a script is running");
  json step = command;
  for (const char* key : {"cmd", "re", "only_replication"}) step.erase(key);
  if (!step.contains("id")) step["id"] = fmt::format("f{}", next_fault_++);
  auto plan = plan::parse_plan(json{{"steps", {step}}, {"loss", "any"}}.dump(), "fault");
  if (!plan) return journal_.refuse(re, plan.error().text);
  plan::Step& only = plan->steps[0];
  if (command.value("only_replication", false)) only.params.listeners = {plan::ListenerClass::replication};
  if (const Status able = world_.can_do(*plan); !able) {
    return journal_.refuse(re, able.error().text);
  }
  const std::string id = only.id;
  if (const Fault* old = injector_.find(id); old != nullptr && old->state != Fault::State::over) {
    return journal_.refuse(re, "fault '" + id + "' is already active");
  }
  const auto answer = [this, re, id](const char* status) {
    const Fault& fault = *injector_.find(id);
    journal_.reply(re, {{"id", id},
                        {"status", status},
                        {"verified", fault.begin_verified},
                        {"evidence", fault.evidence},
                        {"targets", fault.resolution.targets}});
  };
  FaultEvents events;
  events.begun = [this, answer, id, hold = only.hold] {
    answer("begun");
    if (hold) loop_.call_at(now() + *hold, [this, id] { injector_.heal(id); });
  };
  events.gave_up = [this, answer, id] {
    const Fault::Outcome outcome = injector_.find(id)->outcome;
    answer(outcome == Fault::Outcome::failed       ? "failed"
           : outcome == Fault::Outcome::superseded ? "superseded"
                                                   : "missed");
  };
  injector_.begin(only, std::move(events));
}

void Nemesis::tap_fetches(const json& command, const json& re) {
  if (world_.messages() == nullptr) return journal_.refuse(re, "the message proxy was not set up");
  Uuid id;
  if (const std::string text = command.value("topic_id", ""); !text.empty() && !Uuid::parse(text, id)) {
    return journal_.refuse(re, "`topic_id` is not a topic id: '" + text + "'");
  }
  const Status sent = world_.messages()->tap(command.at("topic"), id, command.at("file"));
  sent ? journal_.reply(re, json::object()) : journal_.refuse(re, sent.error().text);
}

void Nemesis::when_healed(std::vector<std::string> ids, std::function<void()> done) {
  const bool active = std::any_of(ids.begin(), ids.end(), [&](const std::string& id) {
    const Fault* fault = injector_.find(id);
    return fault != nullptr && fault->state != Fault::State::over;
  });
  if (!active) return done();
  loop_.call_at(now() + 2ms, [this, ids = std::move(ids), done = std::move(done)] { when_healed(ids, done); });
}

void Nemesis::fault_heal(const json& command, const json& re) {
  const std::string id = command.at("id");
  if (injector_.find(id) == nullptr) return journal_.refuse(re, "unknown fault '" + id + "'");
  injector_.heal(id);
  when_healed({id}, [this, re, id] {
    const Fault& fault = *injector_.find(id);
    journal_.reply(re, {{"verified", fault.heal_verified}, {"evidence", fault.evidence}});
  });
}

void Nemesis::heal_all(const json& re) {
  const std::vector<std::string> ids = injector_.active();
  for (const std::string& id : ids) injector_.heal(id);
  when_healed(ids, [this, re, ids] {
    const ProbeReport report = world_.probe(2s);
    const bool verified = report.as_expected && (!world_.owns_network() || world_.firewall().cuts().empty()) &&
                          std::all_of(ids.begin(), ids.end(), [&](const std::string& id) {
                            const Fault* fault = injector_.find(id);
                            return !fault->begin_verified || fault->heal_verified;
                          });
    const json fields = {{"healed", ids}, {"verified", verified}, {"evidence", report.evidence}};
    journal_.event("heal.all", fields);
    journal_.reply(re, fields);
  });
}

void Nemesis::converge(const json& command, const json& re) {
  if (tails_.empty()) return journal_.refuse(re, "convergence cannot be checked, because no trace is being followed");
  const Instant start = now();
  poll_converge(re, start, start + std::chrono::milliseconds(command.value("timeout_ms", 30'000)));
}

void Nemesis::poll_converge(const json& re, Instant start, Instant deadline) {
  poll_traces();
  const std::string why = world_.why_not_whole();
  if (why.empty()) return journal_.reply(re, {{"after_ms", (now() - start) / 1ms}});
  if (now() >= deadline) return journal_.refuse(re, "not converged: " + why);
  loop_.call_at(now() + 20ms, [this, re, start, deadline] { poll_converge(re, start, deadline); });
}

}  // namespace ordeal::nemesis
