// The order of the work: index, promises, checks, second opinion, verdict.
#include "checker/verdict/check.h"

#include <algorithm>
#include <atomic>
#include <thread>

#include "broker/base/check.h"
#include "checker/evidence/settings.h"
#include "checker/properties/checks/checks.h"
#include "checker/properties/checks/checks_groups.h"
#include "checker/verdict/judge.h"

namespace ordeal::checker {
namespace {

Guarantees guarantees_of(const Index& index, const Context& context, std::span<const Prop> properties) {
  Facts facts = setting_facts(context.settings);
  facts["group_offsets"] = index.has_gains ? "yes" : "no";
  if (index.has_gains) facts["consumer"] = "subscribe";  // whatever the readers beside the group do
  Guarantees guarantees;
  for (const Prop prop : properties) guarantees[prop] = Promises::standard().judge(prop, facts, context.promise_set);
  return guarantees;
}

// How high the log start offset may have been before a restart lowered it. Where no trace shows how far a deletion went,
// it can have reached only the records that were sent before it ended.
std::int64_t transient_log_start(const Evidence& evidence, const Index& index, const Partition& partition) {
  const auto deleted_until_ns = evidence.last_revertible_deletion_ns();
  if (!deleted_until_ns) return 0;
  if (const auto traced = evidence.highest_log_start(partition.name)) return *traced;
  for (std::size_t at = partition.slot.size(); at-- > 0;) {
    const std::uint64_t value = partition.slot[at] & history::kNoValue;
    if (value < index.sends.size() && index.sends[value].invoke_ns <= *deleted_until_ns) return partition.map.offset_at(at) + 1;
  }
  return 0;
}

// Of the properties that this history is judged by, each check once.
template <class Check>
std::vector<Check> checks_of(const Options& options, const Journal& journal, Check PropertyKind::* which) {
  std::vector<Check> checks;
  for (const Prop prop : options.properties) {
    if (applies(prop, journal) && prop->*which != nullptr && std::ranges::count(checks, prop->*which) == 0)
      checks.push_back(prop->*which);
  }
  return checks;
}

// Partitions share nothing that these checks write, so they are dealt out to threads.
void check_partitions(Scope& scope, const Options& options) {
  Index& index = scope.index;
  Findings& findings = scope.findings;
  const auto checks = checks_of(options, scope.journal, &PropertyKind::check_partition);
  std::vector<Findings> parts(index.partitions.size(), findings.like());
  std::atomic<std::size_t> next = 0;
  const auto work = [&] {
    for (std::size_t p = next++; p < index.partitions.size(); p = next++) {
      Scope part{index, scope.journal, scope.settings, scope.evidence, parts[p], scope.workers};
      for (const auto check : checks) check(part, static_cast<std::uint16_t>(p));
    }
  };
  const std::size_t extra = std::min<std::size_t>(std::max(options.threads, 1U), index.partitions.size());
  std::vector<std::jthread> pool;
  for (std::size_t i = 1; i < extra; ++i) pool.emplace_back(work);
  work();
  pool.clear();  // joins
  for (Findings& part : parts)
    findings.merge(std::move(part));  // in order of partitions: the same on any number of threads
}

// The settings to judge by: what the trial declared, weakened by what any client says of itself.
Result<Settings> effective_settings(const history::History& history, const Context& context,
                                    std::vector<std::string>& notes) {
  Settings settings = context.settings;
  for (const history::FileView& file : history.files) {
    auto weaker = weakest(settings, file.header.config, notes, file.header.writer);
    if (!weaker) return fail(weaker.error());
    settings = *weaker;
  }
  if (settings.compaction && settings.keys == Keys::none) {
    settings.compaction = false;
    notes.emplace_back("the topic is reported as compacted, but its records have no keys, so compaction explains no loss");
  }
  return settings;
}

}  // namespace

const Property* Verdict::find(std::string_view property) const {
  const auto found = std::ranges::find(properties, property, &Property::name);
  return found == properties.end() ? nullptr : &*found;
}

Result<Verdict> check(const history::History& history, const Context& given, const Options& options) {
  Context context = given;
  if (!Promises::standard().has_set(context.promise_set)) {
    std::string known;
    for (const std::string& name : Promises::standard().set_names()) known += (known.empty() ? "" : ", ") + name;
    return fail(Errc::invalid_argument,
                fmt::format("unknown guarantee set \"{}\"; choose one of: {}", context.promise_set, known));
  }
  for (const history::FileView& file : history.files)
    if (!context.run_id.empty() && file.header.run_id != context.run_id)
      return fail(Errc::corrupt, fmt::format("{} belongs to run \"{}\", but the trial is \"{}\"", file.name, file.header.run_id,
                                             context.run_id));
  std::vector<std::string> notes;
  auto settings = effective_settings(history, context, notes);
  if (!settings) return fail(settings.error());
  context.settings = *settings;
  auto index = build_index(history);
  if (!index) return fail(index.error());
  const Evidence evidence(context);
  std::vector<Finding> early;  // explaining them needs the complete index
  Findings findings(options.max_witnesses, [&](Finding& anomaly) { return early.push_back(anomaly), Standing::held; });
  scan_reads(*index, findings);
  if (context.settings.compaction && context.settings.keys != Keys::unknown)
    find_newest_of_keys(*index, context.settings.keys == Keys::unique);
  place_acks(*index, context.settings.acks, findings);
  for (Partition& partition : index->partitions)
    partition.highest_start = std::max(partition.log_start, transient_log_start(evidence, *index, partition));
  Journal journal = index->has_more_than_log || context.settings.delivery != Delivery::none
                        ? build_journal(*index, context.settings)
                        : Journal{};
  for (const Txn& txn : journal.txns)
    if (context.settings.compaction && txn.ended != Ended::committed)
      for (const std::uint64_t value : txn.sends) index->partitions[index->sends[value].object].uncommitted.insert(value);
  journal.has_moves = std::ranges::any_of(
      index->partitions, [&](const Partition& partition) { return !evidence.removals(partition.name).empty(); });
  journal.has_moves |= std::ranges::any_of(
      evidence.faults(), [](const FaultSpan& fault) { return fault.acted() && fault.kind == "partition.move"; });
  if (index->has_acquisitions) {
    auto queues = build_queues(*index);
    if (!queues) return fail(queues.error());
    journal.queues = std::move(*queues);
    journal.has_queues = true;
  }
  Verdict begun;
  Scope scope{*index, journal, context.settings, evidence, findings, begun.workers};
  const Guarantees guarantees = guarantees_of(*index, context, options.properties);
  Explainer explainer(scope, guarantees, context.promise_set);
  scope.protects = [&](const Txn& txn, Prop prop) { return explainer.protects(txn, prop); };
  findings.explain_with([&](Finding& anomaly) { return explainer.explain(anomaly); });
  for (Finding& anomaly : early) findings.add(std::move(anomaly));
  check_partitions(scope, options);
  for (const auto check : checks_of(options, journal, &PropertyKind::check)) check(scope);
  for (const Prop prop : options.properties)
    if (applies(prop, journal) && prop->unchecked != nullptr) findings.of(prop).unchecked = prop->unchecked(scope);
  begun.allowances = explainer.used();
  begun.protection = explainer.protection();
  begun.t0_ns = index->t0_ns;
  return judge({*index, journal, context, evidence, guarantees, findings, options.properties}, std::move(begun), std::move(notes));
}

int exit_code(Outcome outcome) {
  switch (outcome) {
    case Outcome::pass:
      return 0;
    case Outcome::fail:
      return 1;
    case Outcome::unknown:
      return 2;
  }
  return 3;
}

}  // namespace ordeal::checker
