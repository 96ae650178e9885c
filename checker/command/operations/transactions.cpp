// Checks the transactions of a trial's clients, and merges in the findings of the trial's own log checks.
#include "checker/command/operations/transactions.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <string_view>

#include "broker/base/printable.h"
#include "checker/cycles/exported.h"
#include "checker/cycles/import.h"
#include "checker/cycles/recorded.h"
#include "checker/evidence/run_folder.h"
#include "workloads/history/reader.h"

namespace ordeal::command {
namespace {

// Returns the anomaly name that the transaction checker uses for a property, or "" if it applies only to trials.
std::string_view name_of(const checker::Property& property) {
  constexpr std::string_view kAlike[] = {"lost-write",        "unseen",
                                         "vanished-read",     "inconsistent-offsets",
                                         "duplicate",         "nonmonotonic-send",
                                         "poll-skip",         "int-nonmonotonic-send",
                                         "int-poll-skip",     "nonmonotonic-poll",
                                         "read-before-write", "int-nonmonotonic-poll"};
  if (property.name == "aborted-read" || property.name == "aborted-transaction-read") return "G1a";
  if (property.name == "phantom-value" || property.name == "wrong-partition" || property.name == "corrupt-value")
    return "garbage-read";
  return std::ranges::find(kAlike, property.name) == std::end(kAlike) ? std::string_view() : property.name;
}

void add_verdict(const checker::Verdict& verdict, cycles::Transactions& txns) {
  // The trial's verdict takes its settings into account, so it replaces the findings that were made without them.
  for (const checker::Property& property : verdict.properties)
    std::erase_if(txns.flaws, [name = name_of(property)](const cycles::Flaw& flaw) { return flaw.name == name; });
  for (const checker::Property& property : verdict.properties) {
    const std::string_view name = name_of(property);
    if (name.empty() || property.count == 0) continue;
    std::string text = property.title + ": " + property.why;
    if (property.first_violation)
      text = fmt::format("{}", fmt::join(verdict.violations[*property.first_violation].story, "; "));
    txns.flaws.push_back({.name = std::string(name),
                          .text = printable(text),
                          .undecided = property.status == checker::Standing::unknown,
                          .excused = property.status == checker::Standing::allowed,
                          .count = property.count});
  }
}

}  // namespace

Result<const cycles::Profile*> profile_of(const Asked& options) {
  const auto model = cycles::parse_model(options.model);
  if (!model) return fail(model.error());
  const char* usual = *model == cycles::Model::log ? "kafka-read-committed" : "strict-serializable";
  return cycles::choose_profile(cycles::profiles(), options.profile.empty() ? usual : options.profile, options.model,
                                *model);
}

Result<Judged> check_transactions(const Result<cycles::Transactions>& txns, const cycles::Profile& profile,
                                  const Asked& options, std::string doubt) {
  if (!txns) return fail(txns.error());
  const cycles::Report report = cycles::judge(*txns, profile,
                                              {.max_witnesses = options.witnesses,
                                               .threads = static_cast<unsigned>(options.threads),
                                               .doubt = std::move(doubt)});
  return Judged{static_cast<int>(report.ruling), cycles::to_text(report, *txns), cycles::to_json(report, *txns)};
}

Result<Judged> judge_transactions_of_trial(const std::string& directory, const Asked& options) {
  const auto profile = profile_of(options);
  if (!profile) return fail(profile.error());
  const std::string inner = directory + "/history";
  const bool trial = std::filesystem::exists(inner);
  const auto history = history::read_folder(trial ? inner : directory);
  if (!history) return fail(history.error());
  checker::Context context;
  context.faults_known = false;
  if (trial) {
    auto read = checker::read_context(directory);
    if (!read) return fail(read.error());
    context = std::move(*read);
  }
  if (options.exports && context.settings.compaction)
    return fail(Errc::invalid_argument,
                directory + ": the operations of a compacted log cannot be checked, so they are not exported");
  auto txns = cycles::recorded(*history);
  if (!txns) return fail(txns.error());
  const auto verdict = checker::check(*history, context, {.threads = static_cast<unsigned>(options.threads)});
  if (!verdict) return fail(verdict.error());
  add_verdict(*verdict, *txns);
  auto out = check_transactions(txns, **profile, options);
  if (!out || !options.exports) return out;
  auto operations = cycles::exported(*history);
  if (!operations) return fail(operations.error());
  out->exported = std::move(*operations);
  return out;
}

}  // namespace ordeal::command
