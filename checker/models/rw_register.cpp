// Transactions that read and write registers, as in Elle's rw-register and Jepsen's long-fork workloads.
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <map>

#include "broker/base/printable.h"
#include "checker/formats/register_operations.h"
#include "checker/models/register_witness.h"

namespace ordeal::models {
namespace {

using cycles::Class;
using cycles::Level;
using cycles::Ruling;

// Real time narrows the search, and an order that respects some of it also satisfies the rules without it.
Ordered search_with_hints(const RegisterHistory& registers, Rules rules, linear::Limits limits) {
  for (const bool stale_reads : {false, true}) {
    if (rules.real_time || !needs_search(registers, rules)) break;
    const auto began = std::chrono::steady_clock::now();
    Ordered ordered = order_versions(registers, {rules.isolation, true, stale_reads},
                                     {.bytes = limits.bytes, .seconds = limits.seconds / 3});
    if (ordered.ruling == Ruling::holds) return ordered;
    limits.seconds -= std::chrono::duration<double>(std::chrono::steady_clock::now() - began).count();
  }
  return order_versions(registers, rules, limits);
}

// Returns the outcome and its rules. A cycle of reads alone takes precedence, since it is the most severe.
std::pair<Ordered, Rules> search_versions(const RegisterHistory& registers, const cycles::Profile& profile,
                                          bool has_violation, const linear::Limits& limits) {
  const Rules reads{Isolation::read_committed};
  if (has_violation || !profile.forbids(Class::g_single, Level::plain))
    return {order_versions(registers, reads, limits), reads};
  const Rules rules{profile.forbids(Class::g2_item, Level::plain) ? Isolation::serializable : Isolation::snapshot,
                    profile.forbids(Class::g0, Level::realtime)};
  const Ordered ordered = search_with_hints(registers, rules, limits);
  if (ordered.ruling == Ruling::holds) return {ordered, rules};
  const Ordered of_reads = order_versions(registers, reads, limits);
  return of_reads.ruling == Ruling::violated ? std::pair(of_reads, reads) : std::pair(ordered, rules);
}

// Counts the reads of other transactions' writes, and of initial values that another transaction overwrites.
std::uint64_t count_dependencies(const RegisterHistory& registers) {
  std::vector<std::uint32_t> writers(registers.keys.size());
  for (std::uint32_t t = 0; t < registers.size(); ++t)
    for (const auto [version, write] : registers.of(t)) writers[registers.versions[version].key] += write ? 1 : 0;
  std::int64_t count = 0;
  for (std::uint32_t t = 0; t < registers.size(); ++t)
    for (const auto [index, write] : registers.of(t)) {
      const RegisterHistory::Version& version = registers.versions[index];
      if (!write && writers[version.key] > 0) ++count;
      if (write && writers[version.key] == 1 && version.previous != kNone) --count;  // It overwrote its own read.
    }
  return static_cast<std::uint64_t>(std::max<std::int64_t>(count, 0));
}

// `cited` has the keys and the unrecorded writes that witnesses refer to.
void name_transactions(cycles::Subjects& subjects, std::size_t recorded, const RegisterHistory& cited) {
  std::vector<std::string> keys;
  keys.reserve(cited.keys.size());
  for (const Value* key : cited.keys) keys.push_back(printable(formats::key_text(*key)));
  std::map<std::uint32_t, std::string> unrecorded;
  for (const auto& version : cited.versions)
    if (version.writer != kNone && cited.transactions[version.writer].id >= recorded)
      unrecorded[cited.transactions[version.writer].id] = fmt::format(
          "not in the history: a write of {} to key {}", printable(brief_edn(*version.value)), keys[version.key]);
  subjects = {.name = cycles::txn_name,
              .key_name = [keys](std::uint32_t key) { return keys[key]; },
              .describe =
                  [unrecorded, describe = subjects.describe](std::uint32_t t, const auto& edges) {
                    return cycles::txn_name(t) + ", " +
                           (unrecorded.contains(t) ? unrecorded.at(t) : describe(t, edges));
                  },
              .clock = [recorded, clock = subjects.clock](
                           std::uint32_t t, bool invocation) { return t < recorded ? clock(t, invocation) : -1; }};
}

bool has_write(const formats::History& history) {
  std::vector<formats::RegisterOperation> parsed;
  return std::ranges::any_of(history.operations, [&](const Operation& operation) {
    return formats::register_operations(history, operation, parsed) &&
           std::ranges::any_of(parsed, &formats::RegisterOperation::write);
  });
}

// A long fork is the G-nonadjacent cycle in which two reads disagree about the order of two writes.
bool is_long_fork(const RegisterAnomaly& anomaly) {
  return anomaly.name == "G-nonadjacent" && anomaly.witness.edges.size() == 4 &&
         std::ranges::count(anomaly.witness.edges, cycles::Relation::wr, &cycles::Proof::relation) == 2;
}

// A write follows the version that its transaction read, so a cycle of such reads is one of writes.
std::optional<RegisterAnomaly> write_cycle(const RegisterHistory& registers, const linear::Limits& limits) {
  const RegisterHistory updates = registers.with_overwritten_reads_only();
  const Ordered ordered = order_versions(updates, {Isolation::read_committed}, limits);
  if (ordered.ruling != Ruling::violated) return std::nullopt;
  RegisterAnomaly cycle = explain_violation(updates.only(ordered.core), {Isolation::read_committed});
  cycle.name = "G0";
  for (std::size_t i = 0; i < cycle.witness.edges.size(); ++i) {
    cycles::Proof& edge = cycle.witness.edges[i];
    edge.relation = cycles::Relation::ww;
    cycle.witness.text[i] = edge.sentence += ", and then overwrote it";
  }
  return cycle;
}

// Returns the transactions that the witness cites.
RegisterHistory add_cycle(const RegisterHistory& registers, const cycles::Profile& profile,
                          const linear::Limits& limits, bool long_fork, Findings& findings) {
  const auto [ordered, rules] = search_versions(registers, profile, findings.has_violation(), limits);
  if (ordered.ruling == Ruling::unknown)
    findings.doubt("the search for an order of the writes ran out of " + ordered.limit);
  if (ordered.ruling != Ruling::violated) return {};
  auto of_writes = rules.isolation == Isolation::read_committed ? write_cycle(registers, limits) : std::nullopt;
  const bool allowed = !of_writes && !profile.forbids(Class::g1c, Level::plain);
  RegisterAnomaly cycle = of_writes ? std::move(*of_writes) : explain_violation(registers.only(ordered.core), rules);
  if (cycle.opinion == linear::Opinion::has_order)
    findings.doubt("the cross-check does not confirm a cycle; this is a bug in the checker, please report it");
  else
    findings.add_cycle({.name = long_fork && is_long_fork(cycle) ? "long-fork" : cycle.name,
                        .allowed = allowed,
                        .count = 1,
                        .shown = {std::move(cycle.witness)}});
  return std::move(cycle.history);
}

Result<Checked> check_registers(const formats::History& history, const Options& options, bool long_fork) {
  const char* const usual = long_fork ? "snapshot-isolation" : "strict-serializable";
  const auto chosen = cycles::choose_profile(cycles::profiles(), options.profile.empty() ? usual : options.profile,
                                             long_fork ? "long-fork" : "rw-register");
  if (!chosen) return fail(chosen.error());
  const cycles::Profile& profile = **chosen;
  Findings findings(history, profile, options);
  const auto registers = read_register_history(options.initial, long_fork && !has_write(history), findings);
  if (!registers) return fail(registers.error());
  const std::uint64_t dependencies = count_dependencies(*registers);
  if (dependencies > 0) findings.tested();
  const RegisterHistory cited = add_cycle(*registers, profile, options.limits, long_fork, findings);
  Checked out = std::move(findings).finish("", "no committed transaction read a key that another one wrote",
                                           profile.forbids(Class::g0, Level::realtime));
  out.report.dependencies = dependencies;
  name_transactions(out.subjects, history.operations.size(), cited);
  return out;
}

}  // namespace

Result<Checked> check_rw_register(const formats::History& history, const Options& options) {
  return check_registers(history, options, false);
}

Result<Checked> check_long_fork(const formats::History& history, const Options& options) {
  return check_registers(history, options, true);
}

}  // namespace ordeal::models
