// What was judged, for machines and for people.
#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include <utility>

#include "checker/cycles/judge.h"

namespace ordeal::cycles {
namespace {

using Json = nlohmann::json;

const char* name(Ruling ruling) {
  return ruling == Ruling::holds ? "pass" : ruling == Ruling::violated ? "fail" : "unknown";
}

Subjects subjects_of(const Transactions& txns) {
  return {.name = txn_name,
          .key_name = [&txns](std::uint32_t key) { return txns.key_name(key); },
          .describe = [&txns](std::uint32_t t, const std::vector<Proof>& edges) { return describe(txns, t, edges); },
          .clock = [&txns](std::uint32_t t, bool invocation) { return txns.clock(t, invocation); }};
}

Json counts_of(const Report& report, const Subjects& subjects) {
  if (!subjects.transactions)
    return {{"operations", report.transactions}, {"ok", report.committed}, {"fail", report.failed}, {"info", report.unanswered}};
  return {{"transactions", report.transactions},
          {"committed", report.committed},
          {"failed", report.failed},
          {"unanswered", report.unanswered},
          {"dependencies", report.dependencies},
          {"windows", report.windows},
          {"largest_window", report.largest_window}};
}

Json to_json(const Witness& witness, const Subjects& subjects) {
  const char* const cited = subjects.transactions ? "transactions" : "operations";
  Json out{{"text", witness.text}, {cited, Json::array()}};
  for (const std::uint32_t t : witness.txns) {
    Json txn{{"name", subjects.name(t)}, {"index", t}, {"text", subjects.describe(t, witness.edges)}};
    if (const std::int64_t ns = subjects.clock(t, true); ns >= 0) txn["invoke_ns"] = ns;
    if (const std::int64_t ns = subjects.clock(t, false); ns >= 0) txn["return_ns"] = ns;
    out[cited].push_back(std::move(txn));
  }
  for (const Proof& edge : witness.edges) {
    Json step{{"from", txn_name(edge.from)},
              {"to", txn_name(edge.to)},
              {"relation", relation_name(edge.relation)},
              {"text", edge.sentence}};
    if (edge.key != kNone) step["key"] = subjects.key_name(edge.key);
    out["steps"].push_back(std::move(step));
  }
  return out;
}

}  // namespace

Json to_json(const Report& report, const Transactions& txns) { return to_json(report, subjects_of(txns)); }
std::string to_text(const Report& report, const Transactions& txns) { return to_text(report, subjects_of(txns)); }

Json to_json(const Report& report, const Subjects& subjects) {
  Json out{{"verdict", name(report.ruling)},
           {"profile", report.profile->name},
           {"sentence", report.sentence},
           {"anomalies", Json::array()},
           {"counts", counts_of(report, subjects)}};
  for (const Anomaly& anomaly : report.anomalies) {
    Json entry{{"name", anomaly.name},
               {"status", anomaly.allowed ? "allowed" : anomaly.undecided ? "unknown" : "violated"},
               {"count", anomaly.count},
               {"witnesses", Json::array()}};
    for (const Witness& witness : anomaly.shown) entry["witnesses"].push_back(to_json(witness, subjects));
    out["anomalies"].push_back(std::move(entry));
  }
  return out;
}

std::string to_text(const Report& report, const Subjects& subjects) {
  const char* word = report.ruling == Ruling::holds ? "PASS" : report.ruling == Ruling::violated ? "FAIL" : "UNKNOWN";
  std::string out = fmt::format("{}  {}\n", word, report.sentence);
  if (subjects.transactions)
    out += fmt::format("      {} transactions: {} committed, {} failed, {} with unknown outcome · {} dependencies\n",
                       report.transactions, report.committed, report.failed, report.unanswered, report.dependencies);
  else
    out += fmt::format("      {} operations succeeded, {} failed, {} with unknown outcome\n", report.committed, report.failed, report.unanswered);
  for (const Anomaly& anomaly : report.anomalies) {
    out += fmt::format("\n  {}{}{}\n", anomaly.name, anomaly.count > 1 ? fmt::format(" ({} times)", anomaly.count) : "",
                       anomaly.allowed     ? ", allowed by profile " + report.profile->name
                       : anomaly.undecided ? ", undecided"
                                           : "");
    if (anomaly.shown.empty()) continue;
    const Witness& witness = anomaly.shown.front();
    for (const std::string& sentence : witness.text) out += fmt::format("    - {}\n", sentence);
    for (const std::uint32_t t : witness.txns) out += fmt::format("      {}\n", subjects.describe(t, witness.edges));
  }
  return out;
}

}  // namespace ordeal::cycles
