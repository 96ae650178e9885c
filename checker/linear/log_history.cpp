// A log's history out of lines: append and end with an offset, or the sends and polls of jepsen.tests.kafka.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <unordered_map>

#include "checker/linear/objects.h"

namespace ordeal::linear {
namespace {

using formats::Operation;
using formats::Outcome;
using formats::Value;

constexpr std::int64_t kNowhere = -1;

struct Append {
  std::uint32_t log = 0;
  const Value* value = nullptr;
  std::int64_t offset = kNowhere;
  std::uint32_t operation = 0;
};

struct Served {  // what one read or poll returned: everything from `from` to `to`, or it left something out
  const Value* records = nullptr;
  std::int64_t from = 0, to = 0;
  std::size_t many = 0;  // offsets
  std::uint32_t log = 0, operation = 0;
};

struct Seen {  // a value at an offset, by whoever was served it first
  const Value* value = nullptr;
  std::uint64_t ret = kNever;
  std::uint32_t operation = 0;
};

struct Place {  // of a value that readers saw
  std::int64_t offset = kNowhere;  // the lowest
  std::uint32_t appends = 0;
};

struct ByContent {
  std::size_t operator()(const Value* value) const {
    return value->number() != nullptr ? std::hash<std::int64_t>{}(*value->number()) : std::hash<std::string>{}(formats::to_edn(*value));
  }
  bool operator()(const Value* a, const Value* b) const { return *a == *b; }
};

class LogReader {
 public:
  explicit LogReader(const formats::History& history) : history_(history) {}

  Result<Logs> run() {
    const bool mixed = std::ranges::any_of(history_.operations, &Operation::every_key);
    for (const Operation& operation : history_.operations)
      if (mixed && !operation.every_key) log_of(operation.key);
    for (id_ = 0; id_ < history_.operations.size(); ++id_) {
      const Operation& operation = history_.operations[id_];
      if (!operation.every_key) ORDEAL_TRY(take(operation));
      for (std::uint32_t log = 0; operation.every_key && log < logs_.keys.size(); ++log) {
        every_ = log;
        ORDEAL_TRY(take(operation));
        every_.reset();
      }
    }
    find_places();
    for (std::uint32_t log = 0; log < seen_.size(); ++log)
      for (const auto& [offset, seen] : seen_[log]) check(log, offset, seen);
    for (const Append& append : appends_) place(append);
    if (logs_.finding.answer != Answer::violated) find_gaps();
    std::vector<std::uint64_t> placed(logs_.keys.size());
    logs_.observed = !served_.empty() || std::ranges::any_of(logs_.ops, [&](const LogOp& op) { return op.key % 2 == 0 || ++placed[op.log] > 1; });
    return std::move(logs_);
  }

 private:
  std::uint32_t log_of(const Value& key) {
    if (every_) return *every_;
    const auto [found, fresh] = numbers_.try_emplace(formats::key_text(key), static_cast<std::uint32_t>(logs_.keys.size()));
    if (fresh) {
      logs_.keys.push_back(key);
      seen_.emplace_back();
    }
    return found->second;
  }

  Status bad(const Operation& operation, std::string_view what, const Value& value) const {
    return fail(Errc::corrupt, fmt::format("{}:{}: {}, not {}", history_.name, operation.line, what, formats::to_edn(value)));
  }

  // The offset that an append returned. Nil and negative numbers mean that the client does not know it.
  Result<std::int64_t> offset_of_append(const Operation& operation, const Value& offset) const {
    if (offset.is_nil()) return kNowhere;
    if (offset.number() == nullptr || *offset.number() > formats::kMaxOffset)
      return fail(bad(operation, "an append must return an offset, an integer up to 2^60", offset).error());
    return std::max(*offset.number(), kNowhere);
  }

  static bool is_offset(const Value& value) { return value.number() != nullptr && *value.number() >= 0 && *value.number() <= formats::kMaxOffset; }

  Status plain_append(const Operation& operation) {
    if (history_.completions_only)
      return fail(Errc::corrupt, fmt::format("{}:{}: an append needs its invocation, which has the appended value", history_.name, operation.line));
    ORDEAL_TRY(formats::require_argument(history_, operation));
    const Value& result = operation.result;
    const bool echoes = result.number() == nullptr && result == operation.argument && !(result.is_list(2) && result.items()->front().number() != nullptr);
    Result<std::int64_t> offset = kNowhere;
    if (operation.outcome == Outcome::ok && !echoes) offset = offset_of_append(operation, result.is_list(2) ? result.items()->front() : result);
    if (!offset) return fail(offset.error());
    if (operation.outcome != Outcome::fail) append(log_of(operation.key), operation.argument, *offset);
    return {};
  }

  Status take(const Operation& operation) {
    const std::string& f = operation.function;
    const Value& result = operation.result;
    const bool answered = operation.outcome == Outcome::ok;
    const bool steps = (answered ? result : operation.argument).kind == Value::Kind::list &&
                       std::ranges::all_of(*(answered ? result : operation.argument).items(), [](const Value& v) {
                         return v.items() != nullptr && !v.items()->empty() && (v.items()->front().is_named("send") || v.items()->front().is_named("poll"));
                       });
    if (f == "append" || f == "send" || f == "poll" || f == "txn") ORDEAL_TRY(formats::require_result(history_, operation));
    if ((f == "send" || f == "poll" || f == "txn") && steps) return micro(operation, answered ? result : operation.argument);
    if (f == "append" || f == "send") return plain_append(operation);
    if (f == "end" || f == "tail" || f == "list-end") {
      if (!answered) return {};
      if (!is_offset(result)) return bad(operation, "the end of a log must be an offset up to 2^60", result);
      logs_.ops.push_back({operation.invoke, operation.ret, LogOp::end(static_cast<std::uint64_t>(*result.number())), log_of(operation.key), id_});
      return {};
    }
    if (f == "poll" || f == "fetch") return answered ? served(operation, log_of(operation.key), result) : Status{};
    if (f == "read") return answered ? served(operation, log_of(operation.key), result, operation.argument.is_nil()) : Status{};
    if (f == "assign" || f == "subscribe" || f == "crash" || f == "debug-topic-partitions") return {};
    return fail(Errc::invalid_argument, fmt::format("{}:{}: the model 'log' supports append, end, read, send and "
                                                    "poll, not {}. Other models: {}",
                                                    history_.name, operation.line, f, model_names()));
  }

  // [[:send k v] ...] was asked, [[:send k [offset v]] [:poll {k [[offset v] ...]}] ...] came back.
  Status micro(const Operation& operation, const Value& steps) {
    for (const Value& step : *steps.items()) {
      const auto& part = *step.items();
      if (part[0].is_named("send")) {
        if (operation.outcome == Outcome::fail) continue;
        if (part.size() != 3) return bad(operation, "a send must be [:send key value]", step);
        const bool placed = operation.outcome == Outcome::ok && part[2].is_list(2);
        const auto offset = offset_of_append(operation, placed ? part[2].items()->front() : Value{});
        if (!offset) return fail(offset.error());
        append(log_of(part[1]), placed ? part[2].items()->back() : part[2], *offset);
      } else if (part.size() > 1 && !part[1].is_nil() && operation.outcome == Outcome::ok) {
        if (part.size() > 2 || part[1].kind != Value::Kind::map) return bad(operation, "a poll must return a map of keys to lists of records", step);
        const auto& polled = *part[1].items();
        for (std::size_t i = 0; i + 1 < polled.size(); i += 2) ORDEAL_TRY(served(operation, log_of(polled[i]), polled[i + 1]));
      }
    }
    return {};
  }

  void append(std::uint32_t log, const Value& value, std::int64_t offset) {
    appends_.push_back({log, &value, offset, id_});
  }

  // `whole`: it began at the first record, or where its process had come to; otherwise anywhere.
  Status served(const Operation& operation, std::uint32_t log, const Value& records, bool whole = false) {
    if (records.kind != Value::Kind::list) return bad(operation, "a read must return a list of [offset value]", records);
    for (const Value& record : *records.items()) {
      if (!record.is_list(2) || !is_offset(record.items()->front()))
        return bad(operation, "a record must be [offset value] with an offset up to 2^60", record);
      const std::int64_t offset = *record.items()->front().number();
      offsets_.push_back(offset);
      const Value* const value = &record.items()->back();
      const auto [at, fresh] = seen_[log].try_emplace(offset, Seen{value, operation.ret, id_});
      if (*at->second.value != *value) violated("two different values were read at one offset", log, offset, {at->second.operation, id_});
      if (operation.ret < at->second.ret) at->second = {value, operation.ret, id_};
    }
    if (offsets_.empty()) return {};
    std::ranges::sort(offsets_);
    offsets_.erase(std::ranges::unique(offsets_).begin(), offsets_.end());
    Served served{&records, offsets_.front(), offsets_.back(), offsets_.size(), log, id_};
    if (whole) {
      std::int64_t& position = positions_[{operation.process, log}];
      served.from = std::min(served.from, position);
      position = served.to + 1;
    }
    served_.push_back(served);
    offsets_.clear();
    return {};
  }

  // Whatever a log returns is a piece of it as it was at some moment. Who was served a record finds all those below it, so a
  // read without one of them is wrong, whenever that was appended.
  void find_gaps() {
    if (served_.empty()) return;
    std::vector<std::vector<std::pair<std::int64_t, std::uint32_t>>> known(logs_.keys.size());  // offset, and who knows of it
    for (std::uint32_t log = 0; log < seen_.size(); ++log)
      for (const auto& [offset, seen] : seen_[log]) known[log].emplace_back(offset, seen.operation);
    for (const Append& append : appends_)
      if (append.offset >= 0 && !seen_[append.log].contains(append.offset)) known[append.log].emplace_back(append.offset, append.operation);
    for (auto& of_log : known) std::ranges::sort(of_log);
    for (const Served& served : served_) {
      const auto offset_of = [](const auto& at) { return at.first; };
      const auto begin = std::ranges::lower_bound(known[served.log], served.from, {}, offset_of);
      const auto end = std::ranges::upper_bound(known[served.log], served.to, {}, offset_of);
      if (static_cast<std::size_t>(end - begin) == served.many) continue;
      const auto missing = std::find_if(begin, end, [&](const auto& at) {
        return std::ranges::none_of(*served.records->items(), [&](const Value& record) { return *record.items()->front().number() == at.first; });
      });
      return violated("a read skipped a record before or between the records that it returned", served.log, missing->first,
                      {missing->second, served.operation});
    }
  }

  // An append with what readers know of it: they say where it is if its answer does not, and that it was done by then.
  void place(const Append& append) {
    const Operation& operation = history_.operations[append.operation];
    std::int64_t offset = append.offset;
    const std::int64_t served = where(append);
    if (offset < 0) offset = served;
    if (offset < 0) return;  // nobody saw it, or not which of several it was
    LogOp op{operation.invoke, operation.outcome == Outcome::ok ? operation.ret : kNever, LogOp::append(static_cast<std::uint64_t>(offset)), append.log, append.operation};
    if (served >= 0 && served != offset)
      return violated("a value was read at a different offset than its append returned", append.log, served,
                      {append.operation, seen_[append.log].at(served).operation});
    if (const auto seen = seen_[append.log].find(offset); seen != seen_[append.log].end()) {
      if (*seen->second.value != *append.value)
        return violated("a different value was read at the offset that an append returned", append.log, offset, {append.operation, seen->second.operation});
      if (seen->second.ret < op.call)
        return violated("a value was read before its append began", append.log, offset, {seen->second.operation, append.operation});
      if (seen->second.ret < op.ret) {
        op.ret = seen->second.ret;
        logs_.ended_by[{op.log, op.key}] = seen->second.operation;
      }
    }
    logs_.ops.push_back(op);
  }

  void find_places() {
    places_.resize(seen_.size());
    for (std::uint32_t log = 0; log < seen_.size(); ++log) {
      places_[log].reserve(seen_[log].size());
      for (const auto& [offset, seen] : seen_[log]) places_[log].try_emplace(seen.value, offset);
    }
    for (const Append& append : appends_)
      if (const auto found = places_[append.log].find(append.value); found != places_[append.log].end()) ++found->second.appends;
  }

  // Where readers saw the record, unless several appends have its value.
  std::int64_t where(const Append& append) const {
    const auto found = places_[append.log].find(append.value);
    return found == places_[append.log].end() || found->second.appends != 1 ? kNowhere : found->second.offset;
  }

  void check(std::uint32_t log, std::int64_t offset, const Seen& seen) {
    const Place& first = places_[log].at(seen.value);
    if (first.appends == 0) return violated("a value was read that no process appended", log, offset, {seen.operation});
    if (first.offset != offset && first.appends == 1)
      violated("one appended value was read at two offsets", log, offset, {seen_[log].at(first.offset).operation, seen.operation});
  }

  void violated(std::string why, std::uint32_t log, std::int64_t offset, std::initializer_list<std::uint32_t> operations) {
    if (logs_.finding.answer == Answer::violated) return;
    logs_.finding = {Answer::violated, std::move(why)};
    for (const std::uint32_t id : operations) {
      const Operation& operation = history_.operations[id];
      logs_.finding.witness.push_back({operation.invoke, operation.ret, LogOp::append(static_cast<std::uint64_t>(offset)), log, id});
    }
  }

  const formats::History& history_;
  Logs logs_;
  std::uint32_t id_ = 0;
  std::optional<std::uint32_t> every_;  // the log that an operation of every key is looked at for
  std::vector<Served> served_;
  std::vector<std::int64_t> offsets_;  // of the read that is looked at
  std::map<std::pair<std::int64_t, std::uint32_t>, std::int64_t> positions_;  // by process and log: where its reads had come to
  std::unordered_map<std::string, std::uint32_t> numbers_;  // of keys
  std::vector<Append> appends_;
  std::vector<std::map<std::int64_t, Seen>> seen_;                     // by log and offset
  std::vector<std::unordered_map<const Value*, Place, ByContent, ByContent>> places_;  // by log
};

}  // namespace

Result<Logs> logs_of(const formats::History& history) { return LogReader(history).run(); }

}  // namespace ordeal::linear
