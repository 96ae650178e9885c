// Stories of transactions, groups and pipelines: what was asked and answered in order, and what the markers say.
#include <fmt/format.h>

#include <algorithm>

#include "checker/evidence/sort.h"
#include "checker/properties/story.h"

namespace ordeal::checker {

using history::Function;
using history::Type;

namespace {

constexpr std::size_t kMostLines = 14;

std::string number(std::int64_t offset) { return offset < 0 ? "nothing" : grouped(static_cast<std::uint64_t>(offset)); }

std::string_view outcome(const Operation& op) {
  switch (op.type) {
    case Type::invoke:
      return "asked";
    case Type::ok:
      return "was told that it is done";
    case Type::fail:
      return "was refused";
    case Type::info:
      return "got no certain answer";
  }
  return "?";
}

class Words {
 public:
  Words(const StoryTeller& with, const Finding& finding, const std::vector<Operation>& everything, Violation& out)
      : with_(with), finding_(finding), everything_(everything), out_(out) {}

  void all() {
    out_.title = out_.title.empty() ? title() : out_.title;
    std::vector<Operation> operations = everything_;
    sort_stably(operations, &Operation::time_ns);
    std::size_t lines = 0;
    for (const Operation& op : operations) {
      if (!op.marker.empty() || beside_the_point(op)) continue;
      const std::string text = sentence(op);
      if (text.empty() || lines++ >= kMostLines) continue;
      out_.story.push_back(text);
    }
    for (const Operation& op : everything_)
      if (!op.marker.empty())
        out_.story.push_back(fmt::format("{} marker of producer {} (epoch {}) at offset {} of {}", op.marker,
                                         op.producer_id, op.producer_epoch, number(op.offset), op.where.to_string()));
    why();
  }

 private:
  // Of a pipeline only its workers' and the sink's readings are told, not those of every reader of the topics.
  bool beside_the_point(const Operation& op) const {
    return finding_.prop >= kFirstPipelineProp && op.function == Function::read &&
           std::ranges::none_of(everything_, [&](const Operation& other) {
             return (other.function == Function::made_of || other.function == Function::accept) &&
                    other.writer == op.writer && other.process == op.process;
           });
  }
  std::string where() const { return with_.index.partitions[finding_.object].name.to_string(); }
  std::string at(const Operation& op) const { return clock_text(op.time_ns, with_.index.t0_ns); }

  std::string txn_name(std::uint64_t value) const {
    const std::uint32_t number = with_.journal.txn_of_value(value);
    if (number == kNone) return "a transaction";
    const Txn& txn = with_.journal.txns[number];
    return fmt::format("transaction {} of {}", txn.number, with_.index.history->files[txn.file].header.writer);
  }

  std::string title() const {
    const std::string offset = number(finding_.offset);
    switch (finding_.prop) {
      case Prop::aborted_transaction_read:
        return fmt::format("value {} of an aborted transaction was read at offset {} of {}", finding_.value, offset,
                           where());
      case Prop::intermediate_read:
        return fmt::format("value {} at offset {} of {} was read before {} was committed", finding_.value, offset,
                           where(), txn_name(finding_.value));
      case Prop::lost_commit:
        return fmt::format("{} was committed, and value {} of it is not", txn_name(finding_.value), finding_.value);
      case Prop::torn_transaction:
        return fmt::format("{} is torn: value {} is committed, value {} is not", txn_name(finding_.value),
                           finding_.other_value, finding_.value);
      case Prop::fused_transactions:
        if (finding_.other_value == history::kNoValue)
          return fmt::format("value {} of {} is committed, although its client never asked for that or aborted it",
                             finding_.value, txn_name(finding_.value));
        return fmt::format("{} and {} were ended as one in {}", txn_name(finding_.other_value),
                           txn_name(finding_.value), where());
      case Prop::hanging_transaction:
        return fmt::format("a transaction in {} never ended: it is open from offset {} on", where(), offset);
      case Prop::zombie_write:
        return finding_.offset >= 0
                   ? fmt::format("{} holds a batch of an older producer epoch at offset {}, after a newer one", where(),
                                 offset)
                   : fmt::format("a fenced producer was still served ({})", where());
      case Prop::double_ownership:
        return fmt::format("two members committed offsets of {} in one generation", where());
      case Prop::fenced_commit:
        return fmt::format("offset {} of {} was committed by a member that had been replaced", offset, where());
      case Prop::committed_offset_regression:
        if (finding_.other_offset < 0)
          return fmt::format("offset {} of {} is committed, and nobody committed it", offset, where());
        return fmt::format("the committed offset of {} was {} after it had been {}", where(), offset,
                           number(finding_.other_offset));
      case Prop::input_skipped:
        return fmt::format("the input at offset {} of {} has no output, and the group committed up to {}", offset,
                           where(), number(finding_.other_offset));
      case Prop::input_processed_twice:
        return fmt::format("the input at offset {} of {} was processed twice: values {} and {}", offset, where(),
                           finding_.other_value, finding_.value);
      case Prop::output_without_commit:
        return fmt::format("the input at offset {} of {} has output {}, and the group committed only {}", offset,
                           where(), finding_.value, number(finding_.other_offset));
      case Prop::commit_without_output:
        return fmt::format("the input at offset {} of {} was committed in a transaction whose output is not there",
                           offset, where());
      default:
        return {};
    }
  }

  std::string sentence(const Operation& op) const {
    const std::string who = fmt::format("{} ({})", op.writer, op.process);
    const std::string error = op.error.empty() ? "" : ": " + op.error;
    switch (op.function) {
      case Function::send:
        if (op.type == Type::invoke)
          return fmt::format("{} sent value {}{} at {}", who, op.value,
                             op.txn < 0 ? std::string() : fmt::format(" in its transaction {}", op.txn), at(op));
        return {};
      case Function::read:
        return fmt::format("{} read value {} at offset {} of {} at {}", who, op.value, number(op.offset),
                           op.where.to_string(), at(op));
      case Function::txn_init:
        if (op.type == Type::invoke)
          return fmt::format("{} asked for the transactional id {} at {}", who, op.transactional_id, at(op));
        return fmt::format("{} {} at {}{}", who, op.type == Type::ok ? "had it" : std::string(outcome(op)), at(op),
                           error);
      case Function::txn_commit:
      case Function::txn_abort:
        return fmt::format("{} {} to {} its transaction {} at {}{}", who, outcome(op),
                           op.function == Function::txn_commit ? "commit" : "abort", op.txn, at(op), error);
      case Function::offset_commit:
        if (op.type == Type::invoke)
          return fmt::format("{} committed offset {} of {} as {} of group {}, generation {}{} at {}", who,
                             number(op.offset), op.where.to_string(), op.member.empty() ? "nobody" : op.member,
                             op.group, op.generation,
                             op.txn < 0 ? std::string() : fmt::format(", in its transaction {},", op.txn), at(op));
        return fmt::format("{} {} (offset {} of {}) at {}{}", who, outcome(op), number(op.offset), op.where.to_string(),
                           at(op), error);
      case Function::offset_fetch:
        if (op.type != Type::ok) return {};
        return fmt::format("{} was told that {} of {} is committed at {}", who, number(op.offset), op.where.to_string(),
                           at(op));
      case Function::audit_offset:
        return fmt::format("in the end {} of {} is committed by group {}", number(op.offset), op.where.to_string(),
                           op.group);
      case Function::audit_stable:
        return fmt::format("the last stable offset of {} is {} in the end", op.where.to_string(), number(op.offset));
      case Function::gain:
        return fmt::format("{} was given {} in generation {} at {}", who, op.where.to_string(), op.generation, at(op));
      case Function::made_of:
        return fmt::format("{} made value {} of offset {} of {} at {}", who, op.value, number(op.offset),
                           op.where.to_string(), at(op));
      case Function::accept:
        return fmt::format("{} kept value {} at {}", who, op.value, at(op));
      case Function::audit:
        return op.producer_id < 0
                   ? std::string()
                   : fmt::format("value {} stands at offset {} of {}, by producer {} (epoch {})", op.value,
                                 number(op.offset), op.where.to_string(), op.producer_id, op.producer_epoch);
      default:
        return {};
    }
  }

  void why() {
    if (finding_.prop == Prop::hanging_transaction)
      out_.story.emplace_back(
          "the drain ended later than the last heal, the transaction's timeout and the coordinator's scan together");
    if (finding_.prop == Prop::fused_transactions && finding_.other_value != history::kNoValue)
      out_.story.push_back(
          fmt::format("no marker stands between value {} and value {}", finding_.other_value, finding_.value));
  }

  const StoryTeller& with_;
  const Finding& finding_;
  const std::vector<Operation>& everything_;
  Violation& out_;
};

}  // namespace

void tell_more(const StoryTeller& with, const Finding& finding, const std::vector<Operation>& everything,
               Violation& out) {
  Words(with, finding, everything, out).all();
}

}  // namespace ordeal::checker
