#include "checker/audit/audit.h"

#include <algorithm>
#include <iterator>

namespace ordeal::checker::audit {
namespace {

std::uint64_t explained(const Verdict& verdict) {
  std::uint64_t total = 0;
  for (const Allowance& allowance : verdict.allowances)
    for (const auto& [property, count] : allowance.anomalies) total += count;
  return total;
}

Status try_plant(Draft draft, const Plant& plant, const Verdict& before, Row& row) {
  const Prop prop = row.reported.kind;
  plant(draft);
  const auto verdict = check(draft.history(), draft.context(), {.max_witnesses = 1, .threads = 1});
  if (!verdict) return fail(verdict.error().at(std::string("after planting ") + prop->name));
  const Property* found = verdict->find(prop->name);
  ++row.planted;
  // A write that the final read did not reach may be late and not lost, so `unseen` only prevents a pass.
  if (found != nullptr && verdict->outcome != Outcome::pass &&
      (prop == &kUnseen ? found->count > 0 : found->status == Standing::violated))
    ++row.detected;
  else if (verdict->outcome != before.outcome)
    ++row.unknown;
  else if (explained(*verdict) > explained(before))
    ++row.allowed;
  return {};
}

Status try_plants(const Draft& original, const Verdict& before, const Plants& plants, std::size_t wanted, Row& row) {
  std::vector<bool> tried(plants.size());
  const auto attempt = [&](std::size_t at) -> Status {
    if (tried[at]) return {};
    tried[at] = true;
    return try_plant(original, plants[at], before, row);
  };
  for (std::size_t i = 0; i < wanted && !plants.empty(); ++i)
    ORDEAL_TRY(attempt(wanted == 1 ? 0 : i * (plants.size() - 1) / (wanted - 1)));
  for (std::size_t at = 0; at < plants.size() && row.detected == 0; ++at) ORDEAL_TRY(attempt(at));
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
  std::vector<Row> rows;
  for (const Planter& planter : planters()) {
    const Property* reported = verdict->find(planter.property);
    if (reported == nullptr) continue;
    Row& row = rows.emplace_back(*reported);
    if (row.claims_held()) ORDEAL_TRY(try_plants(original, *verdict, planter.plants(recorded), options.plants, row));
  }
  return rows;
}

}  // namespace ordeal::checker::audit
