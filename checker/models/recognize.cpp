#include "checker/models/recognize.h"

#include <algorithm>
#include <set>

#include "checker/formats/register_operations.h"
#include "checker/models/findings.h"

namespace ordeal::models {
namespace {

using Names = std::vector<std::string_view>;

const Value& payload(const Operation& operation) {
  return operation.outcome == Outcome::ok && operation.has_result ? operation.result : operation.argument;
}

// Returns the name of a transaction's micro-operation, or "" for any other value.
std::string_view micro_name(const Value& micro) {
  const bool named = micro.kind == Value::Kind::list && !micro.items()->empty() && micro.items()->front().name();
  return named ? std::string_view(*micro.items()->front().name()) : "";
}

bool has_collection(const std::set<Value::Kind>& kinds) {
  return kinds.contains(Value::Kind::list) || kinds.contains(Value::Kind::set);
}

class Recognizer {
 public:
  explicit Recognizer(const formats::History& history) : history_(history) {
    for (const Operation& operation : history.operations) {
      functions_.insert(operation.function);
      const Value& value = payload(operation);
      const bool read = operation.function == "read" || operation.function == "get";
      if (operation.outcome == Outcome::ok && read) results_.insert(value.kind);
      if (operation.function == "write" || operation.function == "put") written_.insert(value.kind);
      empty_string_ = empty_string_ || (read && value.kind == Value::Kind::text && value.name()->empty());
      if (value.kind != Value::Kind::list || (!read && operation.function != "write" && operation.function != "txn"))
        continue;
      for (const Value& micro : *value.items()) micro_names_.insert(micro_name(micro));
    }
  }

  [[nodiscard]] Names run() const {
    if (has({"send", "poll"}) || has_micro({"send", "poll"})) return {"kafka"};
    if (has({"txn"}) || (only({"read", "write"}) && has_micro({"r", "w", "read", "write"}))) return transactions();
    if (only({"generate"})) return {"unique-ids"};
    if (only({"commit", "fetch"})) return {"offsets"};
    if (only({"acquire", "release", "lock", "unlock"})) return locks();
    if (only({"enqueue", "dequeue", "drain"})) return {"queue", "fifo"};
    if (only({"read", "transfer"}) && (has({"transfer"}) || results_.contains(Value::Kind::map))) return {"bank"};
    if (only({"read", "broadcast"}) && has({"broadcast"})) return {"set"};
    if (only({"read", "add"}) && has({"add"})) return adds();
    if (only({"get", "read", "put", "write", "append"}) && has({"append"}) &&
        (has({"get", "put"}) || results_.contains(Value::Kind::text)))
      return {"kv"};
    if (only({"append", "end", "tail", "list-end", "read"}) && !only({"read"})) return {"log"};
    if (!only({"read", "get", "write", "put", "cas"})) return {};
    if (has({"cas"})) return {"cas-register"};
    if (empty_string_ && has({"get"})) return {"kv"};
    return {has_collection(results_) && !has_collection(written_) ? "set" : "register"};
  }

 private:
  [[nodiscard]] bool has(const Names& names) const {
    return std::ranges::any_of(names, [&](std::string_view name) { return functions_.contains(name); });
  }
  [[nodiscard]] bool has_micro(const Names& names) const {
    return std::ranges::any_of(names, [&](std::string_view name) { return micro_names_.contains(name); });
  }
  [[nodiscard]] bool only(const Names& names) const {
    return std::ranges::all_of(functions_, [&](std::string_view name) { return std::ranges::count(names, name) > 0; });
  }

  [[nodiscard]] Names transactions() const {
    if (has_micro({"append"})) return {"list-append"};
    formats::RegisterKeys keys;
    formats::Numbering values;
    std::vector<formats::RegisterOperation> parsed;
    std::uint32_t written_keys = 0;
    bool repeated_value = false, repeated_key = false, reads_list = false;
    for (const Operation& operation : history_.operations) {
      if (!formats::register_operations(history_, operation, parsed)) return {"rw-register"};  // It reports the error.
      for (const auto [key, value, write] : parsed) {
        reads_list = reads_list || (!write && value->kind == Value::Kind::list);
        if (!write) continue;
        const std::uint32_t number = keys.of(operation, *key), known = values.size();
        repeated_key = repeated_key || number < written_keys;
        written_keys = std::max(written_keys, number + 1);
        repeated_value = values.of(*value, number) < known || repeated_value;
      }
    }
    if (reads_list && written_keys == 0) return {"list-append"};
    if (repeated_value || has_micro({"read", "write"})) return {"multi-register"};
    return {has({"txn"}) || repeated_key ? "rw-register" : "long-fork"};
  }

  // The two models agree if each release comes from a process that acquired the lock and has not released it since.
  [[nodiscard]] Names locks() const {
    std::set<std::pair<std::int64_t, std::string>> holders;
    for (const Operation& operation : history_.operations) {
      if (operation.outcome == Outcome::fail || history_.unnamed_processes) continue;
      const std::pair holder(operation.process, formats::key_text(operation.key));
      if (operation.function == "release" || operation.function == "unlock") {
        if (holders.erase(holder) == 0) return {"mutex", "owned-mutex"};
      } else if (operation.outcome == Outcome::ok) {
        holders.insert(holder);
      }
    }
    return {"mutex"};
  }

  [[nodiscard]] Names adds() const {
    if (has_collection(results_)) return {"set"};
    if (results_.size() > results_.count(Value::Kind::nil)) return {"counter"};
    formats::Numbering amounts;
    for (const Operation& operation : history_.operations) {
      if (operation.function != "add") continue;
      if (!whole_number(operation.argument)) return {"set"};
      const std::uint32_t known = amounts.size();
      if (amounts.of(operation.argument) < known) return {"counter"};
    }
    return {"set", "counter"};
  }

  const formats::History& history_;
  std::set<std::string_view> functions_, micro_names_;
  std::set<Value::Kind> results_, written_;  // of reads and of writes
  bool empty_string_ = false;                // A read returned it.
};

}  // namespace

std::vector<std::string_view> fitting_models(const formats::History& history) {
  if (history.operations.empty()) return {"register"};  // Every model reports that nothing was tested.
  return Recognizer(history).run();
}

}  // namespace ordeal::models
