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

}  // namespace

void Story::course() {
  std::vector<Operation> in_order = everything_;
  sort_stably(in_order, &Operation::time_ns);
  std::size_t lines = 0;
  for (const Operation& op : in_order) {
    if (!op.marker.empty() || beside_the_point(op)) continue;
    const std::string text = sentence(op);
    if (text.empty() || lines++ >= kMostLines) continue;
    out_.story.push_back(text);
  }
  for (const Operation& op : everything_)
    if (!op.marker.empty())
      out_.story.push_back(fmt::format("{} marker of producer {} (epoch {}) at offset {} of {}", op.marker,
                                       op.producer_id, op.producer_epoch, number_text(op.offset), op.where.to_string()));
}

// Of a pipeline only its workers' and the sink's readings are told, not those of every reader of the topics.
bool Story::beside_the_point(const Operation& op) const {
  return finding_.prop->needs == &Journal::has_pipeline && op.function == Function::read &&
         std::ranges::none_of(everything_, [&](const Operation& other) {
           return (other.function == Function::made_of || other.function == Function::accept) &&
                  other.writer == op.writer && other.process == op.process;
         });
}

std::string Story::txn_name(std::uint64_t value) const {
  const std::uint32_t number = with_.journal.txn_of_value(value);
  if (number == kNone) return "a transaction";
  const Txn& txn = with_.journal.txns[number];
  return fmt::format("transaction {} of {}", txn.number, with_.index.history->files[txn.file].header.writer);
}

std::string Story::sentence(const Operation& op) const {
  const std::string who = fmt::format("{} ({})", op.writer, op.process);
  const std::string error = op.error.empty() ? "" : ": " + op.error;
  switch (op.function) {
    case Function::send:
      if (op.type == Type::invoke)
        return fmt::format("{} sent value {}{} at {}", who, op.value,
                           op.txn < 0 ? std::string() : fmt::format(" in its transaction {}", op.txn), at(op.time_ns));
      return {};
    case Function::read:
      return fmt::format("{} read value {} at offset {} of {} at {}", who, op.value, number_text(op.offset),
                         op.where.to_string(), at(op.time_ns));
    case Function::txn_init:
      if (op.type == Type::invoke)
        return fmt::format("{} asked for the transactional id {} at {}", who, op.transactional_id, at(op.time_ns));
      return fmt::format("{} {} at {}{}", who, op.type == Type::ok ? "had it" : std::string(outcome(op)), at(op.time_ns),
                         error);
    case Function::txn_commit:
    case Function::txn_abort:
      return fmt::format("{} {} to {} its transaction {} at {}{}", who, outcome(op),
                         op.function == Function::txn_commit ? "commit" : "abort", op.txn, at(op.time_ns), error);
    case Function::offset_commit:
      if (op.type == Type::invoke)
        return fmt::format("{} committed offset {} of {} as {} of group {}, generation {}{} at {}", who,
                           number_text(op.offset), op.where.to_string(), op.member.empty() ? "nobody" : op.member,
                           op.group, op.generation,
                           op.txn < 0 ? std::string() : fmt::format(", in its transaction {},", op.txn), at(op.time_ns));
      return fmt::format("{} {} (offset {} of {}) at {}{}", who, outcome(op), number_text(op.offset), op.where.to_string(),
                         at(op.time_ns), error);
    case Function::offset_fetch:
      if (op.type != Type::ok) return {};
      return fmt::format("{} was told that {} of {} is committed at {}", who, number_text(op.offset), op.where.to_string(),
                         at(op.time_ns));
    case Function::audit_offset:
      return fmt::format("in the end {} of {} is committed by group {}", number_text(op.offset), op.where.to_string(),
                         op.group);
    case Function::audit_stable:
      return fmt::format("the last stable offset of {} is {} in the end", op.where.to_string(), number_text(op.offset));
    case Function::gain:
      return fmt::format("{} was given {} in generation {} at {}", who, op.where.to_string(), op.generation, at(op.time_ns));
    case Function::made_of:
      return fmt::format("{} made value {} of offset {} of {} at {}", who, op.value, number_text(op.offset),
                         op.where.to_string(), at(op.time_ns));
    case Function::accept:
      return fmt::format("{} kept value {} at {}", who, op.value, at(op.time_ns));
    case Function::audit:
      return op.producer_id < 0
                 ? std::string()
                 : fmt::format("value {} stands at offset {} of {}, by producer {} (epoch {})", op.value,
                               number_text(op.offset), op.where.to_string(), op.producer_id, op.producer_epoch);
    default:
      return {};
  }
}

}  // namespace ordeal::checker
