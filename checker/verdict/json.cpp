// verdict.json, as docs/formats/verdict.md describes it.
#include <algorithm>

#include "checker/properties/promises.h"
#include "checker/verdict/check.h"
#include "checker/verdict/headline.h"

namespace ordeal::checker {
namespace {

using Json = nlohmann::json;

const char* text(Promise promise) {
  switch (promise) {
    case Promise::promised:
      return "promised";
    case Promise::allowed:
      return "allowed";
    case Promise::not_judged:
      return "not-judged";
  }
  return "?";
}

const char* text(Standing status) {
  switch (status) {
    case Standing::held:
      return "held";
    case Standing::violated:
      return "violated";
    case Standing::allowed:
      return "allowed";
    case Standing::unknown:
      return "unknown";
  }
  return "?";
}

const char* text(Outcome outcome) {
  switch (outcome) {
    case Outcome::pass:
      return "pass";
    case Outcome::fail:
      return "fail";
    case Outcome::unknown:
      return "unknown";
  }
  return "?";
}

Json value_of(std::uint64_t value) {
  if (value == history::kNoValue) return nullptr;
  if (value == history::kForeignValue) return "foreign";
  return value;
}

Json number_or_null(std::int64_t number) { return number < 0 ? Json(nullptr) : Json(number); }

Json operation(const Operation& op) {
  const bool placed = !op.where.topic.empty();
  Json out = {{"writer", op.writer},
              {"process", op.process},
              {"function", history::function_name(op.function)},
              {"type", history::type_name(op.type)},
              {"time_ns", op.time_ns},
              {"topic", placed ? Json(op.where.topic) : Json(nullptr)},
              {"partition", placed ? Json(op.where.partition) : Json(nullptr)},
              {"offset", number_or_null(op.offset)},
              {"value", value_of(op.value)},
              {"leader_epoch", number_or_null(op.leader_epoch)},
              {"error", op.error.empty() ? Json(nullptr) : Json(op.error)}};
  // Only where there is such a thing.
  if (op.txn >= 0) out["txn"] = op.txn;
  if (!op.transactional_id.empty()) out["transactional_id"] = op.transactional_id;
  if (!op.group.empty()) out["group"] = {{"id", op.group}, {"member", op.member}, {"generation", op.generation}};
  if (op.producer_id >= 0) out["producer"] = {{"id", op.producer_id}, {"epoch", op.producer_epoch}};
  if (op.deliveries >= 0) out["deliveries"] = op.deliveries;
  if (op.node >= 0) out["node"] = op.node;
  if (!op.outcome.empty()) out["outcome"] = op.outcome;
  if (!op.marker.empty()) out["marker"] = op.marker;
  return out;
}

void add_more(const Verdict& verdict, Json& out) {
  const Counts& counts = verdict.counts;
  Json& into = out["counts"];
  if (counts.has_txns)
    into["transactions"] = {{"total", counts.txns},
                            {"committed", counts.txns_committed},
                            {"aborted", counts.txns_aborted},
                            {"unknown", counts.txns_unknown},
                            {"unknown_committed", counts.unknown_committed},
                            {"unknown_aborted", counts.unknown_aborted}};
  if (counts.has_groups)
    into["groups"] = {
        {"offset_commits", counts.offset_commits}, {"offset_answers", counts.offset_answers}, {"gains", counts.gains}};
  if (!counts.has_pipeline) return;
  into["pipeline"] = {{"inputs", counts.inputs}, {"inputs_done", counts.inputs_done}, {"outputs", counts.outputs}};
  Json workers = Json::array();
  for (const WorkerShare& share : verdict.workers)
    workers.push_back({{"worker", share.worker},
                       {"generation", number_or_null(share.generation)},
                       {"attempts", share.attempts},
                       {"outputs", share.outputs},
                       {"commits", share.commits},
                       {"repeated", share.repeated}});
  out["workers"] = std::move(workers);
}

Json violation(const Violation& in) {
  Json operations = Json::array();
  for (const Operation& op : in.operations) operations.push_back(operation(op));
  Json records = Json::array();
  for (const LogRecord& record : in.records)
    records.push_back({{"offset", number_or_null(record.offset)},
                       {"value", value_of(record.value)},
                       {"leader_epoch", number_or_null(record.leader_epoch)},
                       {"where", record.where}});
  Json out = {{"property", in.property},  {"status", text(in.status)}, {"title", in.title},   {"story", in.story},
              {"operations", operations}, {"records", records},        {"faults", in.faults}, {"trace", in.trace},
              {"from_ns", in.from_ns},    {"to_ns", in.to_ns}};
  if (!in.staged_by.empty()) out["staged_by"] = in.staged_by;
  return out;
}

void add_allowances(const Verdict& verdict, Json& out) {
  Json& list = out["allowances"] = Json::array();
  for (const Allowance& one : verdict.allowances) {
    Json row = {{"kind", one.kind->name}, {"cause", one.cause}, {"observed", one.observed}, {"anomalies", one.anomalies},
                {"bounds", bounds_text(one, verdict.t0_ns)}, {"from_offset", one.from_offset}, {"from_ns", one.from_ns}};
    if (!one.where.topic.empty()) row.update({{"topic", one.where.topic}, {"partition", one.where.partition}});
    if (!one.producer.empty()) row["producer"] = one.producer;
    if (one.to_offset != INT64_MAX) row["to_offset"] = one.to_offset;
    if (one.to_ns != UINT64_MAX) row["to_ns"] = one.to_ns;
    if (one.limit > 0) row["limit"] = one.limit;
    list.push_back(std::move(row));
  }
  const auto share = [](const Protection::Share& of) { return Json{{"protected", of.covered}, {"total", of.total}}; };
  out["protection"] = {{"writes", share(verdict.protection.writes)}, {"transactions", share(verdict.protection.transactions)},
                       {"sentence", protection_text(verdict.protection)}};
}

Json area_of(Prop kind) { return kind == nullptr ? Json() : Json{{"title", kind->area->title}, {"says", kind->area->says}}; }

}  // namespace

Json to_json(const Verdict& verdict) {
  Json properties = Json::array();
  for (const Property& property : verdict.properties)
    properties.push_back(
        {{"name", property.name},
         {"title", property.title},
         {"says", property.kind == nullptr ? "" : property.kind->says},
         {"area", area_of(property.kind)},
         {"promised", text(property.promised)},
         {"status", text(property.status)},
         {"checked", property.checked},
         {"required", property.required},
         {"count", property.count},
         {"by_client", property.by_client},
         {"violated", property.violated},
         {"why", property.why},
         {"first_violation", property.first_violation ? Json(*property.first_violation) : Json(nullptr)}});
  Json violations = Json::array();
  for (const Violation& one : verdict.violations) violations.push_back(violation(one));
  const Counts& counts = verdict.counts;
  Json out = {{"schema", 1},
              {"run_id", verdict.run_id},
              {"verdict", text(verdict.outcome)},
              {"sentence", verdict.sentence},
              {"reasons", verdict.reasons},
              {"missing_evidence", verdict.missing_evidence},
              {"promise_set", verdict.promise_set},
              {"properties", properties},
              {"violations", violations},
              {"counts",
               {{"operations", counts.operations},
                {"sends_ok", counts.sends_ok},
                {"sends_fail", counts.sends_fail},
                {"sends_info", counts.sends_info},
                {"info_landed", counts.info_landed},
                {"info_absent", counts.info_absent},
                {"reads", counts.reads},
                {"polls", counts.polls},
                {"audited", counts.audited},
                {"partitions_drained", counts.partitions_drained},
                {"partitions", counts.partitions},
                {"faults_acted", counts.faults_acted}}}};
  add_more(verdict, out);
  add_allowances(verdict, out);
  return out;
}

}  // namespace ordeal::checker
