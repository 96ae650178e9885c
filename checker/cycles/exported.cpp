#include "checker/cycles/exported.h"

#include <algorithm>
#include <map>
#include <optional>
#include <tuple>
#include <utility>

#include "checker/evidence/journal.h"
#include "checker/evidence/sort.h"

namespace ordeal::cycles {
namespace {

using formats::Operation;
using formats::Value;
using history::Function;
using history::Record;
using history::Type;

struct ExportStep {
  enum class What : std::uint8_t { send, read, start, end };
  What what = What::send;
  std::uint16_t key = 0;
  std::int64_t offset = -1;
  std::uint64_t value = history::kNoValue;
  std::uint32_t poll = 0;  // reads of the same poll share a number
  bool refused = false;
};

struct ExportedOperation {
  std::int64_t process = 0;
  std::uint64_t from = 0, to = formats::kNever;
  std::size_t rank = 0;  // orders operations that began at the same time
  formats::Outcome outcome = formats::Outcome::info;
  std::vector<ExportStep> steps;
  std::optional<Value> follows;  // the keys, if this is an assignment
  bool moved = false;
};

class Exporter {
 public:
  Exporter(const history::History& history, const checker::Index& index, const checker::Journal& journal)
      : history_(history), index_(index), journal_(journal) {}

  formats::History run() {
    for (file_ = 0; file_ < history_.files.size(); ++file_) {
      transactions_.clear();
      polls_.clear();
      alone_.clear();
      for (const auto& block : history_.files[file_].blocks)
        for (const Record& record : block) take(record);
      for (auto& [process, sends] : alone_) bundle(process, sends);
    }
    checker::sort_stably(operations_,
                         [](const ExportedOperation& operation) { return std::pair(operation.from, operation.rank); });
    formats::History out;
    out.name = "export";
    for (const ExportedOperation& operation : operations_)
      if (!operation.steps.empty() || operation.follows) out.operations.push_back(finished(operation));
    return out;
  }

 private:
  enum class Role : std::uint8_t { reader, sender, auditor };

  std::int64_t process(std::uint16_t number, Role role) {
    return processes_.try_emplace({file_, number, role}, next_process_).second ? next_process_++
                                                                               : processes_.at({file_, number, role});
  }
  [[nodiscard]] std::uint16_t key_of(const Record& record) const { return index_.object_map[file_][record.object]; }

  std::size_t begin(std::int64_t process, std::uint64_t from) {
    operations_.push_back({.process = process, .from = from, .rank = 2 * operations_.size() + 1});
    return operations_.size() - 1;
  }
  void end(std::size_t at, const Record& record, Type type) {
    ExportedOperation& operation = operations_[at];
    operation.outcome = type == Type::ok     ? formats::Outcome::ok
                        : type == Type::fail ? formats::Outcome::fail
                                             : formats::Outcome::info;
    operation.to = record.time_ns;
  }

  void take(const Record& r) {
    switch (r.function) {
      case Function::txn_begin:
        transactions_[r.process] = {r.txn(), begin(process(r.process, Role::reader), r.time_ns)};
        return;
      case Function::txn_commit:
      case Function::txn_abort: {
        const auto found = transactions_.find(r.process);
        if (r.type == Type::invoke || found == transactions_.end() || found->second.first != r.txn()) return;
        const bool aborted = r.function == Function::txn_abort && r.type == Type::ok;
        end(found->second.second, r, aborted ? Type::fail : r.function == Function::txn_abort ? Type::info : r.type);
        transactions_.erase(found);
        return;
      }
      case Function::send:
        return send(r);
      case Function::poll:
        return poll(r);
      case Function::read:
        if (const auto found = polls_.find(r.process); found != polls_.end() && proves())
          operations_[found->second.operation].steps.push_back(
              {ExportStep::What::read, key_of(r), r.offset, r.value(), found->second.number});
        return;
      case Function::assign:
      case Function::gain:
      case Function::lose:
        return moved(r);
      case Function::audit_start:
        audits_[key_of(r)] = begin(process(key_of(r), Role::auditor), r.time_ns);
        return audit(r, ExportStep::What::start);
      case Function::audit:
        if (const auto outcome = journal_.fate_at(index_, key_of(r), r.offset);
            outcome == checker::Fate::plain || outcome == checker::Fate::committed)
          audit(r, ExportStep::What::read);
        return;
      case Function::audit_end:
        if (r.type == Type::ok) audit(r, ExportStep::What::end);
        if (const auto found = audits_.find(key_of(r)); found != audits_.end()) end(found->second, r, Type::ok);
        return;
      default:
        return;
    }
  }

  // A read_uncommitted consumer proves nothing about transactions.
  [[nodiscard]] bool proves() const { return !journal_.has_txns || journal_.read_committed[file_]; }

  void audit(const Record& r, ExportStep::What what) {
    const auto found = audits_.find(key_of(r));
    if (found != audits_.end()) operations_[found->second].steps.push_back({what, key_of(r), r.offset, r.value()});
  }

  void send(const Record& r) {
    const std::uint64_t value = r.value();
    if (r.type != Type::invoke) {
      const auto found = sent_.find(value);
      if (found == sent_.end()) return;
      ExportStep& step = operations_[found->second.first].steps[found->second.second];
      if (r.type == Type::ok) step.offset = r.offset;
      step.refused = r.type == Type::fail;
      return;
    }
    const ExportStep step{ExportStep::What::send, key_of(r), -1, value};
    const auto open = transactions_.find(r.process);
    if (r.txn() == history::kNoTxn || open == transactions_.end() || open->second.first != r.txn()) {
      alone_[r.process].push_back(value);
      return;
    }
    auto& steps = operations_[open->second.second].steps;
    sent_[value] = {open->second.second, steps.size()};
    steps.push_back(step);
  }

  // Sends outside of transactions, in the order of their process.
  void bundle(std::uint16_t number, const std::vector<std::uint64_t>& values) {
    const std::int64_t sender = process(number, Role::sender);
    std::size_t open = SIZE_MAX;
    for (const std::uint64_t value : values) {
      const checker::Send& send = index_.sends[value];
      const ExportStep step{ExportStep::What::send, send.object, send.offset, value};
      if (send.state != checker::Sent::ok) {
        const std::size_t own = begin(next_process_++, send.invoke_ns);
        operations_[own].steps.push_back(step);
        if (send.state != checker::Sent::fail) continue;
        operations_[own].outcome = formats::Outcome::fail;
        operations_[own].to = send.end_ns;
        continue;
      }
      if (open == SIZE_MAX || operations_[open].to < send.invoke_ns) {
        open = begin(sender, send.invoke_ns);
        operations_[open].outcome = formats::Outcome::ok;
        operations_[open].to = send.end_ns;
      }
      operations_[open].steps.push_back(step);
      operations_[open].to = std::max(operations_[open].to, send.end_ns);
    }
  }

  struct Poll {
    std::size_t operation = 0;
    std::uint32_t number = 0;
    bool alone = false;
    bool open = false;
  };
  void poll(const Record& r) {
    if (r.type != Type::invoke) {
      const auto found = polls_.find(r.process);
      if (found == polls_.end()) return;
      found->second.open = false;
      if (found->second.alone) end(found->second.operation, r, r.type);
      return;
    }
    const auto open = transactions_.find(r.process);
    const bool alone = r.txn() == history::kNoTxn || open == transactions_.end();
    const std::size_t at = alone ? begin(process(r.process, Role::reader), r.time_ns) : open->second.second;
    polls_[r.process] = {at, ++polls_begun_, alone, true};
    operations_[at].moved |= std::exchange(moved_[{file_, r.process}], false);
  }

  // A seek is exported as unassigning the key and assigning it again. The format cannot express that in the middle of
  // an operation, so the consumer's reads in that operation and the next are omitted.
  void moved(const Record& r) {
    const auto transaction = transactions_.find(r.process);
    const auto polled = polls_.find(r.process);
    const bool polls = polled != polls_.end() && polled->second.open;
    std::uint64_t when = r.time_ns;
    std::size_t rank = 2 * operations_.size() + 1;
    if (transaction != transactions_.end() || polls) {
      ExportedOperation& open = operations_[polls ? polled->second.operation : transaction->second.second];
      if (std::ranges::find(open.steps, ExportStep::What::read, &ExportStep::what) != open.steps.end()) {
        open.moved = moved_[{file_, r.process}] = true;
        return;
      }
      when = open.from;
      rank = open.rank - 1;
    }
    for (const bool back : {false, true}) {
      std::vector<Value> keys;
      for (std::size_t key = 0; key < index_.partitions.size(); ++key)
        if (back || key != key_of(r)) keys.push_back(name(key));
      ExportedOperation& assignment = operations_[begin(process(r.process, Role::reader), when)];
      assignment.follows = Value::list(std::move(keys));
      assignment.outcome = formats::Outcome::ok;
      assignment.to = when;
      assignment.rank = rank;
    }
  }

  // ---- conversion to the format of jepsen.tests.kafka

  [[nodiscard]] Value name(std::size_t key) const { return Value::text(index_.partitions[key].name.to_string()); }
  static Value value_of(const ExportStep& step) {
    if (step.value >= history::kForeignValue) return Value::text("bytes that no client sent");
    return Value::integer(static_cast<std::int64_t>(step.value));
  }
  static Value record_of(const ExportStep& step) { return Value::list({Value::integer(step.offset), value_of(step)}); }

  [[nodiscard]] std::vector<Value> micro_ops_of(const ExportedOperation& operation, bool completed) const {
    std::vector<Value> out;
    const auto& steps = operation.steps;
    for (std::size_t i = 0; i < steps.size(); ++i) {
      const ExportStep& step = steps[i];
      if (step.what == ExportStep::What::send && !step.refused) {
        out.push_back(Value::list(
            {Value::word("send"), name(step.key), completed && step.offset >= 0 ? record_of(step) : value_of(step)}));
      } else if (step.what == ExportStep::What::read) {
        std::map<std::uint16_t, std::vector<Value>> polled;
        std::size_t end = i;
        for (; end < steps.size() && steps[end].what == ExportStep::What::read && steps[end].poll == step.poll; ++end)
          polled[steps[end].key].push_back(record_of(steps[end]));
        i = end - 1;
        Value records{Value::Kind::map, std::vector<Value>{}};
        for (auto& [key, list] : polled) {
          records.items()->push_back(name(key));
          records.items()->push_back(Value::list(std::move(list)));
        }
        formats::put_in_order(records);
        out.push_back(completed ? Value::list({Value::word("poll"), std::move(records)})
                                : Value::list({Value::word("poll")}));
      } else if (completed && step.what != ExportStep::What::send) {
        const char* const word = step.what == ExportStep::What::start ? "start" : "end";
        out.push_back(
            Value::list({Value::word(word), name(step.key), Value::integer(std::max<std::int64_t>(step.offset, 0))}));
      }
    }
    return out;
  }

  [[nodiscard]] Operation finished(const ExportedOperation& operation) const {
    const bool ended = operation.outcome != formats::Outcome::info;
    const auto clock = [](std::uint64_t ns) { return ns == formats::kNever ? -1 : static_cast<std::int64_t>(ns); };
    return {.process = operation.process,
            .invoke = operation.from,
            .ret = ended ? operation.to : formats::kNever,
            .invoke_ns = clock(operation.from),
            .ret_ns = clock(operation.to),
            .function = operation.follows ? "assign" : "txn",
            .argument = operation.follows ? *operation.follows : Value::list(micro_ops_of(operation, false)),
            .result = operation.follows ? *operation.follows : Value::list(micro_ops_of(operation, true)),
            .outcome = operation.outcome,
            .moved = operation.moved};
  }

  const history::History& history_;
  const checker::Index& index_;
  const checker::Journal& journal_;
  std::uint32_t file_ = 0;
  std::vector<ExportedOperation> operations_;
  std::map<std::tuple<std::uint32_t, std::uint16_t, Role>, std::int64_t> processes_;
  std::int64_t next_process_ = 0;
  std::uint32_t polls_begun_ = 0;
  // Per process of the current file: the number and operation of its transaction, its last poll, and its sends outside
  // of transactions.
  std::map<std::uint16_t, std::pair<std::int64_t, std::size_t>> transactions_;
  std::map<std::uint16_t, Poll> polls_;
  std::map<std::uint16_t, std::vector<std::uint64_t>> alone_;
  std::map<std::uint64_t, std::pair<std::size_t, std::size_t>> sent_;  // in transactions: operation and step
  std::map<std::uint16_t, std::size_t> audits_;                        // by key: its operation
  std::map<std::pair<std::uint32_t, std::uint16_t>, bool> moved_;      // by file and process: before its next poll
};

}  // namespace

Result<formats::History> exported(const history::History& history) {
  auto index = checker::build_index(history);
  if (!index) return fail(index.error());
  checker::Findings findings(0, checker::Findings::ignore);
  checker::scan_reads(*index, findings);
  const checker::Journal journal = checker::build_journal(*index, {});
  return Exporter(history, *index, journal).run();
}

}  // namespace ordeal::cycles
