// Reads the operations of jepsen.tests.kafka: transactions, assignments and subscriptions. Crashes and queries about
// partitions are skipped.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "checker/cycles/import.h"
#include "checker/cycles/import_parts.h"
#include "checker/cycles/log_checks.h"

namespace ordeal::cycles {
namespace {

using formats::Operation;
using formats::Value;

bool is_seek(std::string_view f) { return f == "assign" || f == "subscribe"; }

class LogImporter {
 public:
  explicit LogImporter(const formats::History& history) : history_(history) {}

  Result<Transactions> run() {
    for (const Operation& operation : history_.operations)
      if (const Status taken = take(operation); !taken)
        return fail(taken.error().at(fmt::format("{}:{}", history_.name, operation.line)));
    find_happened();
    for (std::uint32_t i = 0; i < imported_.operations.size(); ++i) hand_on(i);
    auto built = std::move(builder_).finish();
    if (!built) return fail(built.error().at(history_.name));
    built->times = std::move(times_);
    ORDEAL_TRY(check_log_of(imported_, *built));
    return built;
  }

 private:
  Status take(const Operation& operation) {
    const std::string& f = operation.function;
    const bool seeks = is_seek(f);
    if (!is_log_function(f)) {
      const Value& value = operation.outcome == Outcome::ok ? operation.result : operation.argument;
      if (!must_be_transaction(value) || value.items()->empty()) return {};
      return unreadable("an operation with micro-operations must have the function send, poll or txn", Value::text(f));
    }
    if (seeks && operation.outcome == formats::Outcome::fail) return {};
    Process& process = processes_[operation.process];
    LogOperation converted{.outcome = operation.outcome,
                           .rebalanced = operation.moved,
                           .happened = operation.outcome == formats::Outcome::ok,
                           .process = operation.process,
                           .invoked = operation.invoke,
                           .returned = operation.ret,
                           .since = process.assignment,
                           .given_up = process.given_up,
                           .first = static_cast<std::uint32_t>(imported_.micro_ops.size())};
    // Without a completion only the invocation is known. Some clients report partial progress in the completion.
    const Value& value = operation.result.kind == Value::Kind::list ? operation.result : operation.argument;
    if (seeks) {
      converted.kind = f == "assign" ? LogOperation::Kind::assign : LogOperation::Kind::subscribe;
      process.assignment = static_cast<std::uint32_t>(imported_.operations.size());
      if (!value.is_nil() && (value.items() == nullptr || value.kind == Value::Kind::map))
        return unreadable("assign and subscribe take a list of keys", value);
      if (!value.is_nil())
        for (const Value& key : *value.items()) add({.what = LogMicroOp::What::follows, .key = key_named(key)});
    } else {
      converted.txn = static_cast<std::uint32_t>(times_.size());
      times_.emplace_back(operation.invoke_ns, operation.ret_ns);
      ORDEAL_TRY(transaction(converted.outcome == Outcome::ok ? operation.result : value, converted));
      process.given_up += converted.outcome == Outcome::info ? 1 : 0;
    }
    imported_.operations.push_back(converted);
    return {};
  }

  Status transaction(const Value& value, LogOperation& converted) {
    ORDEAL_TRY(must_be_transaction(value));
    for (const Value& mop : *value.items()) {
      const auto& parts = *mop.items();
      if (parts[0].is_named("send") && parts.size() == 3) {
        ORDEAL_TRY(send(mop, parts, converted.outcome == Outcome::ok));
      } else if ((parts[0].is_named("end") || parts[0].is_named("start")) && parts.size() == 3 &&
                 parts[2].number() != nullptr) {
        if (*parts[2].number() < 0 || *parts[2].number() > formats::kMaxOffset)
          return unreadable("the start or end of a log must be an offset", mop);
        const auto what = parts[0].is_named("end") ? LogMicroOp::What::reached : LogMicroOp::What::starts;
        add({.what = what, .key = key_named(parts[1]), .offset = *parts[2].number()});
      } else if (parts[0].is_named("poll") && parts.size() <= 2) {
        converted.polls = true;
        if (parts.size() == 2 && !parts[1].is_nil()) ORDEAL_TRY(poll(mop, parts[1]));
      } else {
        return unreadable(
            "a micro-operation of a log must be [:send key value], [:poll {key [[offset value] ...]}], [:start key "
            "offset] or [:end key offset]",
            mop);
      }
    }
    return {};
  }

  // [:send key value], or [:send key [offset value]] once acknowledged.
  Status send(const Value& mop, const std::vector<Value>& parts, bool has_offset) {
    const bool acknowledged = parts[2].is_list(2);
    const std::int64_t* offset = acknowledged ? parts[2].items()->front().number() : nullptr;
    if (offset != nullptr ? *offset > formats::kMaxOffset
                          : acknowledged && has_offset && !parts[2].items()->front().is_nil())
      return unreadable("the offset of a sent record must be an integer up to 2^60", mop);
    const Value& value = acknowledged ? parts[2].items()->back() : parts[2];
    add({.what = LogMicroOp::What::send,
         .key = key_named(parts[1]),
         .offset = offset == nullptr || *offset < 0 ? -1 : *offset,
         .value = element_of(builder_, value)});
    return {};
  }

  Status poll(const Value& mop, const Value& polled) {
    if (polled.kind != Value::Kind::map) return unreadable("a poll must return a map of keys to lists of records", mop);
    const auto& entries = *polled.items();
    for (std::size_t i = 0; i + 1 < entries.size(); i += 2) {
      const std::uint32_t key = key_named(entries[i]);
      if (entries[i + 1].kind != Value::Kind::list) return unreadable("the records of a poll must be a list", mop);
      for (const Value& record : *entries[i + 1].items()) {
        const std::int64_t* offset = record.is_list(2) ? record.items()->front().number() : nullptr;
        if (offset == nullptr || *offset < 0 || *offset > formats::kMaxOffset)
          return unreadable("a record must be [offset value]", record);
        add({.what = LogMicroOp::What::saw,
             .key = key,
             .offset = *offset,
             .value = element_of(builder_, record.items()->back())});
      }
    }
    return {};
  }

  void add(const LogMicroOp& micro_op) { imported_.micro_ops.push_back(micro_op); }
  std::uint32_t key_named(const Value& name) {
    const std::uint32_t key = key_of(builder_, name);
    imported_.keys = std::max(imported_.keys, key + 1);
    return key;
  }

  // A read of one of its records proves that an indeterminate transaction happened, with all its micro-operations. If
  // none of its records was read, not even its offsets count.
  void find_happened() {
    std::map<std::pair<std::uint32_t, std::int64_t>, std::uint32_t> in_doubt;  // the sender, by key and value
    const auto each = [&](const auto& visit) {
      for (std::uint32_t i = 0; i < imported_.operations.size(); ++i)
        for (std::uint32_t d = imported_.operations[i].first; d < imported_.end_of(i); ++d)
          visit(i, imported_.operations[i], imported_.micro_ops[d]);
    };
    each([&](std::uint32_t i, const LogOperation& operation, const LogMicroOp& micro_op) {
      if (operation.outcome == Outcome::info && micro_op.what == LogMicroOp::What::send)
        in_doubt.emplace(std::pair(micro_op.key, micro_op.value), i);
    });
    if (in_doubt.empty()) return;
    each([&](std::uint32_t, const LogOperation& operation, const LogMicroOp& micro_op) {
      if (operation.outcome != Outcome::ok || micro_op.what != LogMicroOp::What::saw) return;
      const auto sent = in_doubt.find({micro_op.key, micro_op.value});
      if (sent != in_doubt.end()) imported_.operations[sent->second].happened = true;
    });
  }

  void hand_on(std::uint32_t i) {
    const LogOperation& operation = imported_.operations[i];
    if (operation.kind != LogOperation::Kind::transaction) return;
    builder_.begin(operation.process, operation.invoked, operation.returned, operation.outcome);
    for (std::uint32_t d = operation.first; d < imported_.end_of(i); ++d) {
      LogMicroOp& micro_op = imported_.micro_ops[d];
      if (micro_op.what == LogMicroOp::What::send) {
        if (!operation.happened) micro_op.offset = -1;
        builder_.send(micro_op.key, micro_op.offset, micro_op.value);
      } else if (micro_op.what == LogMicroOp::What::saw) {
        builder_.saw(micro_op.key, micro_op.offset, micro_op.value);
      } else if (micro_op.what == LogMicroOp::What::reached) {
        builder_.reached(micro_op.key, micro_op.offset);
      }
    }
  }

  struct Process {
    std::uint32_t assignment = kNone, given_up = 0;
  };
  const formats::History& history_;
  Builder builder_{Model::log};
  ImportedLog imported_;
  std::map<std::int64_t, Process> processes_;
  std::vector<std::pair<std::int64_t, std::int64_t>> times_;
};

}  // namespace

bool is_log_function(std::string_view f) { return is_seek(f) || f == "send" || f == "poll" || f == "txn" || f.empty(); }

Result<Transactions> transactions_of_log(const formats::History& history) { return LogImporter(history).run(); }

}  // namespace ordeal::cycles
