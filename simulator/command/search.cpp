// --search: runs small simulations with one mutation until one fails because of it. A violation that remains
// without the mutation is an alarm.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <ctime>

#include "simulator/command/folder.h"
#include "simulator/command/lines.h"
#include "simulator/command/load.h"
#include "simulator/command/modes.h"

namespace ordeal::sim {
namespace {

using Clock = std::chrono::steady_clock;

double cpu_seconds() { return static_cast<double>(std::clock()) / CLOCKS_PER_SEC; }

// Whom a broken promise speaks against. Both empty: nothing broke.
struct Blame {
  std::string bug;    // what broke that the same world without the bug leaves whole; the expected name first
  std::string alarm;  // what broke although the bug's branch never ran, or breaks without it as well
};

Result<Blame> blame(const scenario::Scenario& world, const Played& played) {
  if (played.named.empty()) return Blame();
  const auto ran = played.trial.mutations_ran.find(world.bug);
  if (ran == played.trial.mutations_ran.end() || ran->second == 0) return Blame{"", played.named};
  const auto without = play(world, {});
  if (!without) return fail(without.error());
  const std::vector<std::string> own = broken_names(without->trial);
  const auto is_own = [&own](const std::string& name) { return std::ranges::find(own, name) != own.end(); };
  if (!is_own(played.named)) return Blame{played.named, ""};
  for (const std::string& name : broken_names(played.trial))
    if (!is_own(name)) return Blame{name, ""};
  return Blame{"", played.named};
}

class Search {
 public:
  Search(const Arguments& arguments, const mutation::BugInfo& bug) : arguments_(arguments), bug_(bug) {}

  Status run();
  bool found() const { return seed_.has_value(); }
  nlohmann::ordered_json json() const;
  std::string text() const;

 private:
  Status fresh(std::uint64_t seed);
  Status judge(const scenario::Scenario& world, const Played& played, std::uint64_t seed);
  std::vector<std::string> words() const { return replay_words(arguments_, seed_.value_or(0)); }
  double cpu() const { return cpu_seconds() - cpu_began_; }

  const Arguments& arguments_;
  const mutation::BugInfo& bug_;
  const Clock::time_point began_ = Clock::now();
  const double cpu_began_ = cpu_seconds();
  std::uint64_t tried_ = 0;      // seeds
  std::uint64_t exercised_ = 0;  // seeds in whose worlds the bug decided something
  std::optional<std::uint64_t> seed_;
  std::string named_;
  bool as_expected_ = false;
  std::string sentence_;
  std::string folder_;
  nlohmann::ordered_json alarms_ = nlohmann::ordered_json::array();  // worlds that speak against the broker or the judges
};

// Of processor time: a busy machine is no reason to look at fewer worlds.
Status Search::run() {
  const double budget = std::chrono::duration<double>(arguments_.budget).count();
  for (std::uint64_t seed = arguments_.first; !found() && cpu() < budget;) {
    if (arguments_.count_given && tried_ >= arguments_.count) break;
    ORDEAL_TRY(fresh(seed++));
  }
  return {};
}

Status Search::fresh(std::uint64_t seed) {
  if (arguments_.json) {  // so that the reader knows in which simulation the process has died
    const nlohmann::ordered_json line{{"searching", bug_.name}, {"seed", seed}, {"variant", 0}, {"seeds", tried_},
                                      {"variants", 0}, {"exercised", exercised_}, {"cpu_s", cpu()}};
    fmt::print("{}\n", line.dump());
    std::fflush(stdout);
  }
  const scenario::Scenario world = world_of(arguments_, seed);
  const auto played = play(world, {.with_bug = true});
  if (!played) return fail(played.error().at(fmt::format("seed {}", seed)));
  ++tried_;
  exercised_ += played->trial.mutations_ran.at(world.bug) > 0 ? 1 : 0;
  return judge(world, *played, seed);
}

Status Search::judge(const scenario::Scenario& world, const Played& played, std::uint64_t seed) {
  auto blamed = blame(world, played);
  if (!blamed) return fail(blamed.error());
  if (!blamed->alarm.empty()) alarms_.push_back({{"seed", seed}, {"variant", 0}, {"named", blamed->alarm}});
  if (blamed->bug.empty()) return {};
  PlayOptions options;
  options.with_bug = true;
  options.keep_evidence = true;
  options.keep_messages = !arguments_.out.empty();
  const auto again = play(world, options);
  if (!again) return fail(again.error());
  if (again->trial.digest != played.trial.digest)
    return fail(Errc::corrupt, fmt::format("seed {}: repeating the simulation gave a different digest", seed));
  seed_ = seed;
  named_ = std::move(blamed->bug);
  as_expected_ = played.caught && named_ == played.named;
  sentence_ = played.trial.sentence();
  if (!arguments_.out.empty()) {
    const auto stored = store_world(arguments_.out, fmt::format("seed-{}", seed), world, *again, words());
    if (!stored) return fail(stored.error());
    folder_ = *stored;
  }
  return {};
}

nlohmann::ordered_json Search::json() const {
  nlohmann::ordered_json line{{"bug", bug_.name},
                              {"id", bug_.id},
                              {"property", bug_.property},
                              {"found", found()},
                              {"as_expected", as_expected_},
                              {"named", named_},
                              {"first", arguments_.first},
                              {"seeds", tried_},
                              {"variants", 0},
                              {"exercised", exercised_},
                              {"cpu_s", cpu()},
                              {"real_s", std::chrono::duration<double>(Clock::now() - began_).count()}};
  if (seed_) {
    line["seed"] = *seed_;
    line["variant"] = 0;
    line["sentence"] = sentence_;
    line["replay"] = words();
  }
  if (!folder_.empty()) line["folder"] = folder_;
  if (!alarms_.empty()) line["alarms"] = alarms_;
  return line;
}

std::string Search::text() const {
  std::string spent = fmt::format("{} seeds and {:.1f} s of CPU time", tried_, cpu());
  for (const auto& alarm : alarms_)
    spent += fmt::format(" (seed {} violates {} without the mutation)", alarm.at("seed").get<std::uint64_t>(),
                         alarm.at("named").get<std::string>());
  if (!seed_)
    return fmt::format(
        "{}: not found in {}; the mutation changed the broker's behaviour in {} of the seeds",
        bug_.name, spent, exercised_);
  return fmt::format("{}: found by seed {} after {}: {} ({})\n  to reproduce: ordeal-sim {}", bug_.name, *seed_,
                     spent, named_, sentence_,
                     shell_words(words()));
}

// Some bugs harm nobody without another one. That much of its script a search may know.
std::vector<std::string> needed_with(const mutation::BugInfo& bug) {
  const auto own = load_scenario(std::string(bug.name));
  return own ? own->with : std::vector<std::string>{};
}

}  // namespace

int run_search(const Arguments& given) {
  const mutation::BugInfo& bug = mutation::info_of(*mutation::find_bug(given.search));
  Arguments arguments = given;
  arguments.world.bug = bug.name;
  arguments.world.small = true;
  arguments.world.focus = bug.id.substr(0, 1);
  arguments.words.insert(arguments.words.end(),
                         {"--small", "--focus", arguments.world.focus, "--mutate", std::string(bug.name)});
  arguments.world.with = needed_with(bug);
  for (const std::string& other : arguments.world.with) arguments.words.insert(arguments.words.end(), {"--mutate", other});
  Search search(arguments, bug);
  if (const Status done = search.run(); !done) return exit_with(kExitHarness, done.error().to_string());
  if (arguments.json)
    fmt::print("{}\n", search.json().dump());
  else
    fmt::print("{}\n", search.text());
  return search.found() ? 0 : checker::exit_code(checker::Outcome::unknown);
}

}  // namespace ordeal::sim
