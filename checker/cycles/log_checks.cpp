#include "checker/cycles/log_checks.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <numeric>
#include <optional>
#include <set>
#include <span>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "checker/cycles/explain.h"
#include "checker/properties/checks/checks.h"

namespace ordeal::cycles {
namespace {

using checker::Finding;
using checker::Prop;
using history::Function;
using history::Record;
using history::Type;

constexpr std::size_t kSpelledOut = 32;          // explained findings per property
constexpr std::uint32_t kProcessesMax = 60'000;  // in one file of a history

constexpr Prop kAll[] = {&checker::kLostWrite,           &checker::kVanishedRead,       &checker::kInconsistentOffsets,
                         &checker::kDuplicate,           &checker::kAbortedRead,        &checker::kNonmonotonicSend,
                         &checker::kIntNonmonotonicSend, &checker::kPollSkip,           &checker::kIntPollSkip,
                         &checker::kNonmonotonicPoll,    &checker::kIntNonmonotonicPoll};
constexpr Prop kLost[] = {&checker::kLostWrite};

struct KeyMicroOp {
  std::uint32_t operation = 0, micro_op = 0;
};
using LastPolls = std::map<std::int64_t, std::uint32_t>;  // by process: its last successful operation that polled

// Collects the findings of all keys. The first few of each kind are explained, and the rest are only counted.
class FlawList {
 public:
  explicit FlawList(Transactions& txns) : txns_(txns) {}

  template <class Describe>
  void add(std::string_view name, const std::vector<std::uint32_t>& txns, const Describe& describe_flaw,
           bool undecided = false) {
    const auto [found, fresh] = kinds_.try_emplace(std::string(name), KindCount{flaws_.size(), 0});
    if (found->second.many++ >= kSpelledOut) {
      ++flaws_[found->second.first].count;
      return;
    }
    std::vector<std::uint32_t> once;
    for (const std::uint32_t txn : txns)
      if (txn != kNone && std::ranges::find(once, txn) == once.end()) once.push_back(txn);
    flaws_.push_back(
        {.name = std::string(name), .text = describe_flaw(), .txns = std::move(once), .undecided = undecided});
  }

  // Counts `many` more findings of a kind that was already added.
  void add_more(std::string_view name, std::uint64_t many) {
    if (const auto found = kinds_.find(std::string(name)); found != kinds_.end())
      flaws_[found->second.first].count += many;
  }

  // The findings include those of the same kind that Builder made.
  void hand_over() {
    std::erase_if(txns_.flaws, [&](const Flaw& flaw) { return kinds_.contains(flaw.name); });
    txns_.flaws.insert(txns_.flaws.end(), std::move_iterator(flaws_.begin()), std::move_iterator(flaws_.end()));
  }

 private:
  struct KindCount {
    std::size_t first = 0, many = 0;
  };
  Transactions& txns_;
  std::vector<Flaw> flaws_;
  std::map<std::string, KindCount> kinds_;  // by name
};

// A history of one partition, as a trial's clients would have recorded it.
class OneLog {
 public:
  struct At {
    std::size_t file = 0;
    std::uint16_t process = 0;
  };

  At process(std::uint32_t number) {
    while (files_.size() <= number / kProcessesMax) files_.emplace_back();
    return {number / kProcessesMax, static_cast<std::uint16_t>(number % kProcessesMax)};
  }

  void add(At who, Function function, Type type, std::uint64_t time, std::uint32_t operation, std::int64_t offset = -1,
           std::uint64_t value = history::kNoValue) {
    Record record{.time_ns = time, .offset = offset, .process = who.process, .function = function, .type = type};
    record.object = function == Function::poll ? history::kNoObject : 0;
    record.set_value(value);
    files_[who.file].records.push_back(record);
    files_[who.file].operations.push_back(operation);
  }

  // Returns kNone for a record that was appended last and belongs to no operation.
  [[nodiscard]] std::uint32_t operation_of(const checker::RecordRef& ref) const {
    return ref.file < files_.size() ? files_[ref.file].operations[ref.index] : kNone;
  }

  // Returns the history with the records of `last` appended.
  [[nodiscard]] history::History view(const std::vector<Record>& last) const {
    history::History out;
    for (const File& file : files_) out.files.push_back(view_of(file.records));
    out.files.push_back(view_of(last));
    return out;
  }

 private:
  struct File {
    std::vector<Record> records;
    std::vector<std::uint32_t> operations;  // by record: the operation that it belongs to
  };
  static history::FileView view_of(const std::vector<Record>& records) {
    history::FileView view;
    view.header.objects.push_back({"log", 0});
    view.blocks.emplace_back(records);
    view.closed = true;
    return view;
  }

  std::vector<File> files_;
};

class KeyChecks {
 public:
  KeyChecks(const ImportedLog& imported, const Transactions& txns, std::uint32_t key,
            std::span<const KeyMicroOp> micro_ops, const LastPolls& polled_last, FlawList& flaws)
      : imported_(imported), txns_(txns), key_(key), micro_ops_(micro_ops), polled_last_(polled_last), flaws_(flaws) {}

  Status run() {
    number_values();
    for (std::size_t begin = 0, end = 0; begin < micro_ops_.size(); begin = end) {
      while (end < micro_ops_.size() && micro_ops_[end].operation == micro_ops_[begin].operation) ++end;
      record(micro_ops_[begin].operation, micro_ops_.subspan(begin, end - begin));
    }
    if (audited_by_ != kNone) return audited();
    ORDEAL_TRY(order());
    return losses();
  }

 private:
  struct Value {
    std::int64_t element = 0;
    std::uint32_t sender = kNone;    // operation
    std::int64_t acked_offset = -1;  // the offset that its sender received
    std::int64_t offset = -1;        // the first offset at which it was observed
    bool read = false;               // by an operation that succeeded
  };
  struct Position {
    std::uint32_t operation = kNone;
    std::int64_t offset = -1;
  };

  [[nodiscard]] const LogOperation& operation(std::uint32_t i) const { return imported_.operations[i]; }
  static std::uint64_t end_of(const LogOperation& of) { return of.returned == kNever ? of.invoked : of.returned; }

  // Sent values get the first numbers, in the order of the sends, because value ids must be consecutive.
  void number_values() {
    for (const bool sends : {true, false})
      for (const KeyMicroOp& at : micro_ops_) {
        const LogMicroOp& micro_op = imported_.micro_ops[at.micro_op];
        if (micro_op.what != (sends ? LogMicroOp::What::send : LogMicroOp::What::saw)) continue;
        const auto [found, fresh] = numbers_.try_emplace(micro_op.value, static_cast<std::uint32_t>(values_.size()));
        if (fresh) values_.push_back({.element = micro_op.value});
        Value& value = values_[found->second];
        if (sends) {
          value.sender = at.operation;
          value.acked_offset = micro_op.offset;
        }
        if (micro_op.offset >= 0)
          value.offset = value.offset < 0 ? micro_op.offset : std::min(value.offset, micro_op.offset);
        value.read |= !sends && operation(at.operation).outcome == Outcome::ok;
      }
  }

  // ---- the history that a trial's clients would have recorded

  void record(std::uint32_t i, std::span<const KeyMicroOp> micro_ops) {
    const LogOperation& of = operation(i);
    OneLog::At reader;
    bool polls = false, starts = false;
    std::int64_t last = -1;
    for (const KeyMicroOp& at : micro_ops) {
      const LogMicroOp& micro_op = imported_.micro_ops[at.micro_op];
      switch (micro_op.what) {
        case LogMicroOp::What::send:
          send(i, numbers_.at(micro_op.value), micro_op.offset);
          break;
        case LogMicroOp::What::saw:
          if (!std::exchange(polls, true)) reader = poll(i);
          if (of.rebalanced) log_.add(reader, Function::assign, Type::ok, end_of(of), i);
          log_.add(reader, Function::read, Type::ok, end_of(of), i, micro_op.offset, numbers_.at(micro_op.value));
          own_record(i, numbers_.at(micro_op.value));
          if (of.outcome == Outcome::ok) passed(i, values_[numbers_.at(micro_op.value)].offset + 1);
          last = micro_op.offset;
          break;
        case LogMicroOp::What::reached:
          if (of.outcome != Outcome::ok) break;
          passed(i, micro_op.offset);
          if (starts) audit(i, micro_ops, micro_op.offset);
          break;
        case LogMicroOp::What::starts:
          if (of.outcome != Outcome::ok) break;
          start_ = std::max(start_, micro_op.offset);
          starts = true;
          break;
        case LogMicroOp::What::follows:
          followers_.insert(of.process);
          break;
      }
    }
    if (!polls || of.outcome != Outcome::ok) return;
    positions_[of.process] = {i, last};
    followers_.insert(of.process);
  }

  // Nothing is ordered after an indeterminate operation, so its process counts as a new one from then on.
  void send(std::uint32_t i, std::uint32_t number, std::int64_t offset) {
    const LogOperation& of = operation(i);
    const auto [found, fresh] = senders_.try_emplace({of.process, of.given_up}, processes_);
    processes_ += fresh ? 1 : 0;
    const OneLog::At who = log_.process(found->second);
    log_.add(who, Function::send, Type::invoke, of.invoked, i, history::kNoTxn, number);
    if (of.outcome == Outcome::fail) return log_.add(who, Function::send, Type::fail, end_of(of), i, -1, number);
    if (!of.happened) return;
    const std::int64_t where = offset >= 0 ? offset : values_[number].offset;
    log_.add(who, Function::send, Type::ok, of.returned, i, where, number);
  }

  // The position of the process in this key, if it is still known.
  [[nodiscard]] Position position_at(std::uint32_t i) const {
    const auto found = positions_.find(operation(i).process);
    if (found == positions_.end()) return {};
    std::uint32_t since = operation(i).since;
    if (since != kNone && operation(since).kind == LogOperation::Kind::subscribe) return {};
    for (; since != kNone && since > found->second.operation; since = operation(since).since)
      if (operation(since).kind == LogOperation::Kind::subscribe || operation(since).rebalanced || !follows(since))
        return {};
    return found->second;
  }
  [[nodiscard]] bool follows(std::uint32_t assignment) const {
    const auto begin = imported_.micro_ops.begin() + operation(assignment).first;
    const auto end = imported_.micro_ops.begin() + imported_.end_of(assignment);
    return std::any_of(begin, end, [&](const LogMicroOp& micro_op) { return micro_op.key == key_; });
  }

  // An unsuccessful operation reads from its process's position without advancing it, so a substitute process runs it.
  OneLog::At poll(std::uint32_t i) {
    const LogOperation& of = operation(i);
    const Position stands = position_at(i);
    const bool moves = of.outcome == Outcome::ok;
    if (moves && !readers_.contains(of.process)) readers_[of.process] = processes_++;
    if (!moves && !understudy_) understudy_ = processes_++;
    const OneLog::At who = log_.process(moves ? readers_.at(of.process) : *understudy_);
    if (!moves || stands.operation == kNone)
      log_.add(who, Function::assign, Type::ok, of.invoked, stands.operation == kNone ? i : stands.operation,
               stands.operation == kNone ? -1 : stands.offset + 1);
    log_.add(who, Function::poll, Type::invoke, of.invoked, i);
    return who;
  }

  // values.cpp checks the operations that succeeded.
  void own_record(std::uint32_t i, std::uint32_t number) {
    const LogOperation& of = operation(i);
    if (of.outcome == Outcome::ok || values_[number].sender != i) return;
    flaws_.add("precommitted-read", {of.txn}, [&] {
      return fmt::format("{} polled {} from {}, which it had sent itself", txn_name(of.txn), spell(number), name());
    });
  }

  // ---- running the trial checks on that history

  // `last` is what a final read would have found.
  template <class Check>
  Status run_checks(const std::vector<Record>& last, std::span<const Prop> wanted, const Check& check) {
    const history::History history = log_.view(last);
    auto index = checker::build_index(history);
    if (!index)
      return fail(Errc::internal,
                  fmt::format("key {}: this is a bug in the checker, please report it with the file: {}", name(),
                              index.error().text));
    // Such a history has no settings or faults. It states where its log starts, and everything above must be there.
    checker::Findings findings(kSpelledOut, [&](Finding& finding) {
      const bool deleted =
          finding.prop == &checker::kLostWrite && index->partitions[finding.object].removed(finding.offset);
      return deleted || finding.symptom == checker::Symptom::unproven ? checker::Standing::held
                                                                      : checker::Standing::violated;
    });
    checker::scan_reads(*index, findings);
    check(*index, findings);
    for (const Prop prop : wanted) {
      const checker::Findings::Tally& tally = findings.of(prop);
      for (const Finding& finding : tally.kept_violated) report_finding(finding);
      flaws_.add_more(prop->name, tally.violated - tally.kept_violated.size());
    }
    return {};
  }

  static Record noted(Function function, std::int64_t offset, std::uint64_t value = history::kNoValue) {
    Record record{.time_ns = kNever - 1, .offset = offset, .object = 0, .function = function, .type = Type::ok};
    record.set_value(value);
    return record;
  }

  // An acknowledged offset shows the order as well as a read does.
  Status order() {
    std::vector<Record> acknowledged;
    for (std::uint32_t number = 0; number < values_.size(); ++number)
      if (values_[number].acked_offset >= 0)
        acknowledged.push_back(noted(Function::audit, values_[number].acked_offset, number));
    return run_checks(acknowledged, kAll, [](checker::Index& index, checker::Findings& findings) {
      check_log(index, 0, findings);
      check_send_order(index, findings);
      check_polls(index, checker::Journal{}, findings);
    });
  }

  void passed(std::uint32_t by, std::int64_t position) {
    if (position <= position_) return;
    position_ = position;
    passed_by_ = by;
  }

  // An operation that read the key from start to end serves as a final read. The last such operation counts.
  void audit(std::uint32_t by, std::span<const KeyMicroOp> micro_ops, std::int64_t end) {
    audit_ = {noted(Function::audit_start, start_)};
    audit_.front().time_ns = operation(by).invoked;
    for (const KeyMicroOp& at : micro_ops)
      if (const LogMicroOp& micro_op = imported_.micro_ops[at.micro_op]; micro_op.what == LogMicroOp::What::saw)
        audit_.push_back(noted(Function::audit, micro_op.offset, numbers_.at(micro_op.value)));
    audit_.push_back(noted(Function::audit_end, end));
    audited_by_ = by;
  }

  // Runs all checks as for a trial.
  Status audited() {
    return run_checks(audit_, kAll, [](checker::Index& index, checker::Findings& findings) {
      place_acks(index, checker::Acks::all, findings);
      check_log(index, 0, findings);
      check_sends(index, checker::Acks::all, findings);
      check_send_order(index, findings);
      check_polls(index, checker::Journal{}, findings);
    });
  }

  // All consumers together serve as the final read: it contains what any of them received, up to the highest position.
  Status losses() {
    std::vector<Record> audit{noted(Function::audit_start, start_)};
    for (std::uint32_t number = 0; number < values_.size(); ++number)
      if (values_[number].read) audit.push_back(noted(Function::audit, values_[number].offset, number));
    audit.push_back(noted(Function::audit_end, position_));
    audit.back().type = Type::info;
    bool lost = false;
    for (const Value& value : values_) {
      if (value.read || value.sender == kNone || !operation(value.sender).happened) continue;
      if (value.offset >= 0 && value.offset < start_) continue;
      if (value.offset >= 0 && value.offset < position_)
        lost = true;
      else
        unseen(value);
    }
    if (!lost) return {};
    return run_checks(audit, kLost, [](checker::Index& index, checker::Findings& findings) {
      check_sends(index, checker::Acks::all, findings);
    });
  }

  // A record past everything that was read is delayed or lost, if a consumer of this key has polled since.
  void unseen(const Value& value) {
    const LogOperation& sender = operation(value.sender);
    if (sender.outcome != Outcome::ok) return;
    for (const std::int64_t process : followers_) {
      const auto last = polled_last_.find(process);
      if (last == polled_last_.end() || operation(last->second).invoked <= sender.returned) continue;
      const std::uint32_t since = operation(last->second).since;
      if (since != kNone && !follows(since)) continue;
      const std::uint32_t poller = operation(last->second).txn;
      const auto describe_flaw = [&] {
        return fmt::format(
            "{} sent {} to {} and received an acknowledgement, but no poll returned it, although {} polled later: it "
            "is delayed or lost",
            txn_name(sender.txn), txns_.spell(value.element), name(), txn_name(poller));
      };
      return flaws_.add(checker::kUnseen.name, {sender.txn, poller}, describe_flaw, true);
    }
  }

  // ---- explanations

  [[nodiscard]] std::string name() const { return txns_.key_name(key_); }
  [[nodiscard]] std::string spell(std::uint64_t number) const { return txns_.spell(values_[number].element); }
  [[nodiscard]] std::uint32_t txn_of(std::uint64_t number) const {
    const std::uint32_t sender = values_[number].sender;
    return sender == kNone ? kNone : operation(sender).txn;
  }
  [[nodiscard]] std::uint32_t txn_at(const checker::RecordRef& ref) const {
    const std::uint32_t i = ref.valid() ? log_.operation_of(ref) : kNone;
    return i == kNone ? kNone : operation(i).txn;
  }

  void report_finding(const Finding& f) {
    const std::uint32_t before = txn_at(f.refs[0]), after = txn_at(f.refs[1]);
    const auto add = [&](const std::vector<std::uint32_t>& txns, const auto& describe_flaw) {
      flaws_.add(f.prop->name, txns, describe_flaw);
    };
    if (f.prop == &checker::kVanishedRead) {
      // A read of a record whose send failed is G1a, and is attributed to the reader.
      if (const std::uint32_t by = txn_of(f.value); by != kNone && txns_.outcome[by] == Outcome::fail) return;
      return add({txn_of(f.value), operation(audited_by_).txn}, [&] {
        return fmt::format(
            "a poll returned {} at offset {} of {}, but {}, which read the whole log, did not receive it",
            spell(f.value), f.offset, name(), txn_name(operation(audited_by_).txn));
      });
    }
    if (f.prop == &checker::kLostWrite) {
      if (audited_by_ != kNone)
        return add({txn_of(f.value), operation(audited_by_).txn}, [&] {
          return fmt::format("{} sent {} to offset {} of {}, but {}, which read the whole log, did not receive it",
                             txn_name(txn_of(f.value)), spell(f.value), f.offset, name(),
                             txn_name(operation(audited_by_).txn));
        });
      return add({txn_of(f.value), operation(passed_by_).txn}, [&] {
        return fmt::format(
            "{} sent {} to offset {} of {}; consumers have read past that offset, but no poll returned it",
            txn_name(txn_of(f.value)), spell(f.value), f.offset, name());
      });
    }
    if (f.prop == &checker::kInconsistentOffsets) {
      return add({txn_of(f.value), txn_of(f.other_value), after}, [&] {
        return fmt::format("offset {} of {} contains both {} and {}", f.offset, name(), spell(f.value),
                           spell(f.other_value));
      });
    }
    if (f.prop == &checker::kDuplicate) {
      return add({txn_of(f.value)}, [&] {
        return fmt::format("{} appears at offsets {} and {} of {}", spell(f.value), f.offset, f.other_offset, name());
      });
    }
    if (f.prop == &checker::kAbortedRead) {
      // values.cpp has checked successful operations, and own_record() has checked reads of an operation's own sends.
      if (before == kNone || txns_.outcome[before] == Outcome::ok || before == txn_of(f.value)) return;
      return flaws_.add("G1a", {before, txn_of(f.value)}, [&] {
        return fmt::format("{} polled {} from {}, which was sent by {}, a transaction that failed", txn_name(before),
                           spell(f.value), name(), txn_name(txn_of(f.value)));
      });
    }
    if (f.prop == &checker::kNonmonotonicSend || f.prop == &checker::kIntNonmonotonicSend) {
      return add({txn_of(f.other_value), txn_of(f.value)}, [&] {
        return fmt::format("{} was sent to {} before {} by the same process, but has the higher offset: {} and {}",
                           spell(f.other_value), name(), spell(f.value), f.other_offset, f.offset);
      });
    }
    if (f.prop == &checker::kPollSkip || f.prop == &checker::kIntPollSkip) {
      return add({before, after, txn_of(f.value)}, [&] {
        return fmt::format("{} continued reading {} at offset {} and skipped {} at offset {}", txn_name(after), name(),
                           f.other_offset, spell(f.value), f.offset);
      });
    }
    add({before, after}, [&] {
      return fmt::format("{} polled offset {} of {} after its process had polled offset {}", txn_name(after), f.offset,
                         name(), f.other_offset);
    });
  }

  const ImportedLog& imported_;
  const Transactions& txns_;
  const std::uint32_t key_;
  const std::span<const KeyMicroOp> micro_ops_;
  const LastPolls& polled_last_;
  FlawList& flaws_;

  std::unordered_map<std::int64_t, std::uint32_t> numbers_;  // by element
  std::vector<Value> values_;
  OneLog log_;
  std::uint32_t processes_ = 0;  // in the generated history
  std::map<std::pair<std::int64_t, std::uint32_t>, std::uint32_t> senders_;
  std::map<std::int64_t, std::uint32_t> readers_;
  std::optional<std::uint32_t> understudy_;
  std::map<std::int64_t, Position> positions_;
  std::set<std::int64_t> followers_;  // processes that read this key at some time
  std::int64_t start_ = 0;            // earlier offsets have been deleted
  std::int64_t position_ = -1;        // consumers have passed every earlier offset
  std::uint32_t passed_by_ = kNone;
  std::vector<Record> audit_;  // from an operation that read the entire key
  std::uint32_t audited_by_ = kNone;
};

}  // namespace

Status check_log_of(const ImportedLog& imported, Transactions& txns) {
  LastPolls polled_last;
  std::vector<std::uint32_t> first(imported.keys + 1);
  for (const LogMicroOp& micro_op : imported.micro_ops) ++first[micro_op.key + 1];
  std::partial_sum(first.begin(), first.end(), first.begin());
  std::vector<KeyMicroOp> by_key(imported.micro_ops.size());
  std::vector<std::uint32_t> next(first.begin(), first.end() - 1);
  for (std::uint32_t i = 0; i < imported.operations.size(); ++i) {
    const LogOperation& operation = imported.operations[i];
    if (operation.polls && operation.outcome == Outcome::ok) polled_last[operation.process] = i;
    for (std::uint32_t d = operation.first; d < imported.end_of(i); ++d)
      by_key[next[imported.micro_ops[d].key]++] = {i, d};
  }
  FlawList flaws(txns);
  for (std::uint32_t key = 0; key < imported.keys; ++key) {
    const std::span<const KeyMicroOp> micro_ops(by_key.data() + first[key], first[key + 1] - first[key]);
    ORDEAL_TRY(KeyChecks(imported, txns, key, micro_ops, polled_last, flaws).run());
  }
  flaws.hand_over();
  return {};
}

}  // namespace ordeal::cycles
