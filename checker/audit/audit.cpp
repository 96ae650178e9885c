#include "checker/audit/audit.h"

#include <algorithm>
#include <iterator>
#include <random>
#include <set>

#include "broker/base/check.h"

namespace ordeal::checker::audit {
namespace {

// A plant can also remove anomalies, so each property is compared by itself.
bool allows_more(const Verdict& verdict, const Verdict& before) {
  std::map<std::string, std::int64_t> added;
  for (const auto& [of, sign] : {std::pair(&verdict, 1), std::pair(&before, -1)})
    for (const Allowance& allowance : of->allowances)
      for (const auto& [property, count] : allowance.anomalies)
        added[property] += sign * static_cast<std::int64_t>(count);
  return std::ranges::any_of(added, [](const auto& property) { return property.second > 0; });
}

// The explanations of all anomalies of a property.
std::set<std::vector<std::string>> explanations(const Draft& run, Prop prop) {
  constexpr std::size_t kWitnessesMax = 10'000;
  std::set<std::vector<std::string>> found;
  const auto verdict = check(run.history(), run.context(), {.max_witnesses = kWitnessesMax, .threads = 1});
  ORDEAL_CHECK(verdict.has_value(), "this run was checked before");
  for (const Violation& violation : verdict->violations)
    if (violation.property == prop->name) found.insert(violation.story);
  return found;
}

Status try_plant(const Draft& original, const Plant& plant, std::size_t site, const Verdict& before, Row& row) {
  Draft draft = original;
  const Prop prop = row.reported.kind;
  plant.edit(draft, site);
  const auto verdict = check(draft.history(), draft.context(), {.max_witnesses = 1, .threads = 1});
  if (!verdict) return fail(verdict.error().at(std::string("after planting ") + prop->name));
  const Property* found = verdict->find(prop->name);
  ++row.planted;
  // A write that the final read did not reach may be late and not lost, so `unseen` only prevents a pass.
  if (found != nullptr && verdict->outcome != Outcome::pass &&
      (prop == &kUnseen ? found->count > 0 : found->status == Standing::violated))
    ++row.detected;
  else if (verdict->outcome == Outcome::fail && before.outcome != Outcome::fail)
    ++row.misnamed;
  else if (verdict->outcome != Outcome::pass)
    ++row.unknown;
  else if (allows_more(*verdict, before) ||
           !std::ranges::includes(explanations(original, prop), explanations(draft, prop)))
    ++row.allowed;  // it may have replaced an anomaly that was allowed already
  return {};
}

// The kinds of edit take turns, and no site is used twice.
Status try_plants(const Draft& original, const Verdict& before, const Plants& plants, std::size_t wanted,
                  std::mt19937_64& random, Row& row) {
  const std::size_t first = random() % std::max<std::size_t>(plants.size(), 1);
  std::vector<std::set<std::size_t>> used(plants.size());
  for (std::size_t i = 0; i < wanted && !plants.empty(); ++i) {
    const std::size_t kind = (first + i) % plants.size();
    if (used[kind].size() == plants[kind].sites) continue;
    std::size_t site = random() % plants[kind].sites;
    while (!used[kind].insert(site).second) site = random() % plants[kind].sites;
    ORDEAL_TRY(try_plant(original, plants[kind], site, before, row));
  }
  return {};
}

}  // namespace

std::vector<Planter> planters() {
  std::vector<Planter> all = log_planters();
  std::ranges::copy(coordinated_planters(), std::back_inserter(all));
  std::ranges::copy(share_planters(), std::back_inserter(all));
  return all;
}

Result<std::vector<Row>> audit_run(const history::History& history, const Context& context,
                                   const AuditOptions& options) {
  constexpr std::uint64_t kSecond = 1'000'000'000;
  const Draft original(history, context);
  const history::History copy = original.history();
  const auto verdict = check(copy, context);
  if (!verdict) return fail(verdict.error());
  auto index = build_index(copy);
  if (!index) return fail(index.error());
  Findings known(0, Findings::ignore);  // the verdict already has them
  scan_reads(*index, known);
  Journal journal = build_journal(*index, context.settings);
  auto queues = build_queues(*index);
  if (!queues) return fail(queues.error());
  journal.queues = std::move(*queues);
  const Recorded recorded{*index, journal, context, options.stable_wait_s * kSecond};
  std::mt19937_64 random(options.seed);
  std::vector<Row> rows;
  for (const Planter& planter : planters()) {
    const Property* reported = verdict->find(planter.property);
    if (reported == nullptr || (!options.property.empty() && options.property != reported->name)) continue;
    Row& row = rows.emplace_back(*reported);
    if (row.claims_held())
      ORDEAL_TRY(try_plants(original, *verdict, planter.plants(recorded), options.plants, random, row));
  }
  return rows;
}

}  // namespace ordeal::checker::audit
