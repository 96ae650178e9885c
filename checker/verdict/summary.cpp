// The block that ends a trial in the terminal: the word, the sentence, the numbers that matter.
#include "checker/verdict/check.h"

#include <algorithm>
#include <fmt/format.h>
#include "checker/properties/story.h"
#include "checker/verdict/headline.h"

namespace ordeal::checker {
namespace {

// "lost 3", "duplicated 12 (12 by the client library)", "reordered: not checked".
std::string tally_of(const Verdict& verdict, std::string_view word, std::initializer_list<std::string_view> names) {
  std::uint64_t count = 0, by_client = 0;
  bool checked = false;
  for (const std::string_view name : names) {
    const Property* found = verdict.find(name);
    if (found == nullptr) continue;
    count += found->count;
    by_client += found->by_client;
    checked |= found->checked;
  }
  if (!checked && count == 0) return fmt::format("{}: not checked", word);
  return fmt::format("{} {}{}", word, grouped(count),
                     by_client > 0 ? fmt::format(" ({} by the client library)", grouped(by_client)) : "");
}

// One line per reason.
std::string not_checked(const Verdict& verdict) {
  std::map<std::string, std::vector<std::string>> by_reason;
  for (const Property& property : verdict.properties)
    if (!property.checked) by_reason[property.why].push_back(property.name);
  std::string text;
  for (const auto& [why, names] : by_reason) text += fmt::format("      not checked: {} ({})\n", fmt::join(names, ", "), why);
  return text;
}

std::string numbers(const Verdict& verdict) {
  const Counts& counts = verdict.counts;
  std::string text =
      fmt::format("{} · {} · {} · {} write{} with unknown outcome", tally_of(verdict, "lost", {"lost-write"}),
                  tally_of(verdict, "duplicated", {"duplicate"}),
                  tally_of(verdict, "reordered", {"nonmonotonic-send", "int-nonmonotonic-send", "real-time-order"}),
                  grouped(counts.sends_info), counts.sends_info == 1 ? "" : "s");
  if (counts.sends_info > 0)
    text += fmt::format(": {} in the log, {} not", grouped(counts.info_landed), grouped(counts.info_absent));
  return text;
}

std::string drained(const Counts& counts) {
  return fmt::format("{}/{} partitions read to their end · {} operations · {} sent, {} read, {} in the final read",
                     counts.partitions_drained, counts.partitions, grouped(counts.operations), grouped(counts.sends_ok),
                     grouped(counts.reads), grouped(counts.audited));
}

// Only what the workload has.
std::string more_numbers(const Counts& counts) {
  std::string text;
  if (counts.has_txns) {
    text += fmt::format("      {} transactions: {} committed, {} aborted, {} unknown", grouped(counts.txns),
                        grouped(counts.txns_committed), grouped(counts.txns_aborted), grouped(counts.txns_unknown));
    if (counts.txns_unknown > 0)
      text += fmt::format(" (the log shows {} of them committed and {} aborted)", grouped(counts.unknown_committed),
                          grouped(counts.unknown_aborted));
    text += "\n";
  }
  if (counts.has_pipeline)
    text += fmt::format("      pipeline: {} of {} inputs have an output · {} outputs\n", grouped(counts.inputs_done),
                        grouped(counts.inputs), grouped(counts.outputs));
  if (counts.has_groups)
    text +=
        fmt::format("      groups: {} offset commits accepted · {} offsets fetched · {} partition assignments\n",
                    grouped(counts.offset_commits), grouped(counts.offset_answers), grouped(counts.gains));
  return text;
}

// At most one story a property; the report has the rest.
std::string stories(const Verdict& verdict, Standing which, std::size_t most) {
  std::string text;
  for (const Property& property : verdict.properties) {
    if (most == 0) break;
    for (const Violation& violation : verdict.violations) {
      if (violation.property != property.name || violation.status != which) continue;
      text += fmt::format("      {}: {}\n", which == Standing::allowed ? property.name + " (allowed)" : property.name,
                          violation.title);
      for (const std::string& line : violation.story) text += "        " + line + "\n";
      --most;
      break;
    }
  }
  return text;
}

}  // namespace

std::string summary(const Verdict& verdict) {
  const char* word = verdict.outcome == Outcome::pass ? "PASS" : verdict.outcome == Outcome::fail ? "FAIL" : "UNKNOWN";
  std::string text = fmt::format("{}  {}\n", word, verdict.sentence);
  text += stories(verdict, Standing::violated, 4);
  text += stories(verdict, Standing::allowed, 2);
  text += "      " + numbers(verdict) + "\n";
  text += "      " + drained(verdict.counts) + "\n";
  text += more_numbers(verdict.counts);
  if (verdict.protection.writes.total > 0) text += "      " + protection_text(verdict.protection) + "\n";
  text += not_checked(verdict);
  for (const std::string& reason : verdict.reasons) {
    if (verdict.sentence.find(reason) == std::string::npos) text += "      also: " + reason + "\n";
  }
  return text;
}

std::string property_table(std::span<const Prop> properties) {
  std::string table = "| | property | in one sentence |\n|---|---|---|\n";
  for (const Prop first : properties) {
    if (*std::ranges::find(properties, first->area, &PropertyKind::area) != first) continue;
    for (const Prop prop : properties) {
      if (prop->area != first->area) continue;
      table += fmt::format("| {} | {} | {} |\n", prop == first ? fmt::format("**{}**", prop->area->title) : "", prop->name, prop->says);
    }
  }
  return table;
}

}  // namespace ordeal::checker
