#include "checker/cycles/judge.h"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <future>
#include <mutex>
#include <tuple>
#include <utility>

#include "checker/cycles/verify.h"
#include "checker/evidence/sort.h"

namespace ordeal::cycles {
namespace {

// All cycles of one choice of relations, by class and order; the shortest few of each.
class Cycles {
 public:
  Cycles(const Order& order, Relations wanted, const Choices& choices)
      : order_(order), wanted_(wanted), choices_(choices), survey_(survey(order, wanted)) {}

  // Windows have nothing to do with each other, so threads take them as they come.
  void run() {
    std::atomic<std::size_t> next = 0;
    const auto work = [&] {
      Graph graph;
      constexpr std::size_t kBatch = 64;
      for (std::size_t from = next.fetch_add(kBatch); from < survey_.windows.size(); from = next.fetch_add(kBatch))
        for (std::size_t i = from; i < std::min(from + kBatch, survey_.windows.size()); ++i) {
          graph.load(order_, survey_.windows[i], wanted_, false);
          if (!components(graph, kEverything).cyclic) continue;
          graph.load(order_, survey_.windows[i], wanted_);
          for (Cycle& cycle : find_cycles(graph, survey_.windows[i].low)) keep(std::move(cycle));
        }
    };
    std::vector<std::future<void>> helpers;
    if (survey_.windows.size() > 1000)
      for (unsigned i = 1; i < choices_.threads; ++i) helpers.push_back(std::async(std::launch::async, work));
    work();
    for (auto& helper : helpers) helper.get();
  }

  struct Kept {
    std::uint64_t count = 0;
    std::vector<Cycle> shortest;
  };
  const std::map<std::pair<Class, Level>, Kept>& kept() const { return kept_; }
  const Survey& surveyed() const { return survey_; }

 private:
  void keep(Cycle cycle) {
    const std::scoped_lock lock(mutex_);
    Kept& kept = kept_[{cycle.kind, cycle.level}];
    ++kept.count;
    // Threads come in any order; which ones are shown must not depend on that.
    const auto smaller = [](const Cycle& a, const Cycle& b) {
      return std::pair(a.steps.size(), a.steps[0].from) < std::pair(b.steps.size(), b.steps[0].from);
    };
    kept.shortest.insert(std::ranges::upper_bound(kept.shortest, cycle, smaller), std::move(cycle));
    if (kept.shortest.size() > std::max<std::size_t>(choices_.max_witnesses, 1)) kept.shortest.pop_back();
  }

  const Order& order_;
  Relations wanted_;
  const Choices& choices_;
  Survey survey_;
  std::mutex mutex_;
  std::map<std::pair<Class, Level>, Kept> kept_;
};

class Judge {
 public:
  Judge(const Transactions& txns, const Profile& profile, const Choices& choices)
      : txns_(txns), profile_(profile), choices_(choices), order_(txns, profile.seeing_proves) {}

  Report run() {
    report_.profile = &profile_;
    report_.transactions = txns_.size();
    report_.committed = order_.size();
    for (const Outcome outcome : txns_.outcome) {
      report_.failed += outcome == Outcome::fail ? 1 : 0;
      report_.unanswered += outcome == Outcome::info ? 1 : 0;
    }
    // Beside the cycles, with which they have nothing to do.
    const auto policy = choices_.threads > 1 && order_.size() > 100'000 ? std::launch::async : std::launch::deferred;
    auto values = std::async(policy, [&] { return look_at_values(order_, choices_.max_witnesses); });
    if (txns_.model == Model::log) cycles(kWr, true);
    cycles(kData, txns_.model != Model::log);
    add_anomalies(report_, values.get());
    if (at_fault_.empty())
      conclude(report_, untested(), choices_.doubt);
    else
      report_.sentence = at_fault_;
    return std::move(report_);
  }

 private:
  void cycles(Relations wanted, bool binding) {
    Cycles cycles(order_, wanted, choices_);
    cycles.run();
    const Survey& survey = cycles.surveyed();
    report_.dependencies = survey.edges;
    report_.windows = survey.windows.size();
    for (const Window& window : survey.windows)
      report_.largest_window = std::max<std::uint64_t>(report_.largest_window, window.high - window.low + 1);
    for (const auto& [which, kept] : cycles.kept()) {
      Anomaly anomaly{anomaly_name(which.first, which.second),
                      !binding || !profile_.forbids(which.first, which.second),
                      false,
                      kept.count,
                      {}};
      // Those of reads alone were judged before.
      if (!binding && which.first == Class::g1c && reads_alone(kept.shortest.front())) continue;
      for (const Cycle& cycle : kept.shortest) show(anomaly, cycle);
      report_.anomalies.push_back(std::move(anomaly));
    }
  }

  static bool reads_alone(const Cycle& cycle) {
    return std::ranges::none_of(cycle.steps, [](const Step& step) { return step.relation == Relation::ww; });
  }

  void show(Anomaly& anomaly, const Cycle& cycle) {
    Witness witness = explain(order_, cycle);
    const std::string wrong = disprove(txns_, witness, cycle.kind, cycle.level);
    if (wrong.empty())
      anomaly.shown.push_back(std::move(witness));
    else if (at_fault_.empty())
      at_fault_ =
          fmt::format("this is a bug in the checker, please report it: the cross-check does not confirm a {}: {}",
                      anomaly.name, wrong);
  }

  std::string_view untested() const {
    if (report_.committed == 0) return "no transaction is known to have committed";
    if (report_.dependencies == 0 && (txns_.model != Model::log || txns_.offsets.empty()))
      return "no transaction read or changed what another one wrote";
    if (std::ranges::any_of(txns_.mops, [](Mop mop) { return mop.did() == Did::read || mop.did() == Did::saw; })) return "";
    return txns_.model == Model::log ? "no poll returned a record" : "no committed transaction read anything";
  }

  const Transactions& txns_;
  const Profile& profile_;
  const Choices& choices_;
  Order order_;
  Report report_;
  std::string at_fault_;
};

}  // namespace

void add_anomalies(Report& report, Sightings sightings) {
  for (auto& [name, sighting] : sightings) {
    const bool allowed = !report.profile->forbids(name) || sighting.excused == sighting.count;
    const bool undecided = !allowed && sighting.excused + sighting.undecided == sighting.count;
    report.anomalies.push_back({name, allowed, undecided, sighting.count, std::move(sighting.witnesses)});
  }
  checker::sort_stably(report.anomalies, [](const Anomaly& anomaly) {
    // A record that is gone says more than who passed over it.
    return std::tuple(anomaly.allowed, anomaly.undecided, anomaly.name != "lost-write");
  });
}

void conclude(Report& report, std::string_view untested, std::string_view doubt, std::string_view object) {
  const auto violations = std::ranges::count_if(
      report.anomalies, [](const Anomaly& anomaly) { return !anomaly.allowed && !anomaly.undecided; });
  const auto undecided = std::ranges::find(report.anomalies, true, &Anomaly::undecided);
  report.ruling = Ruling::unknown;
  if (violations > 0) {
    report.ruling = Ruling::violated;
    report.sentence = fmt::format("{} {}: {}{}", object.empty() ? "not" : fmt::format("the {} violates the profile", object),
                                  report.profile->name, report.anomalies.front().name,
                                  violations > 1 ? fmt::format(" and {} more", violations - 1) : "");
  } else if (undecided != report.anomalies.end()) {
    report.sentence = fmt::format("no violation was confirmed, but {} {} undecided", undecided->name,
                                  undecided->count > 1 ? fmt::format("({} times) is", undecided->count) : "is");
  } else if (!untested.empty()) {
    report.sentence = fmt::format("{}, so nothing was tested", untested);
  } else if (!doubt.empty()) {
    report.sentence = fmt::format("no anomaly was found, but {}", doubt);
  } else {
    report.ruling = Ruling::holds;
    report.sentence = fmt::format("the {} {} ({})", object.empty() ? "history is consistent with" : fmt::format("{} satisfies the profile", object),
                                  report.profile->name, report.profile->title);
  }
}

Report judge(const Transactions& txns, const Profile& profile, const Choices& choices) {
  return Judge(txns, profile, choices).run();
}

}  // namespace ordeal::cycles
