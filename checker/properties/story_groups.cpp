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
      return "was requested";
    case Type::ok:
      return "succeeded";
    case Type::fail:
      return "was rejected";
    case Type::info:
      return "has an unknown outcome";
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
    step(op.time_ns, text);
  }
  for (const Operation& op : everything_)
    if (!op.marker.empty())
      out_.story.push_back(fmt::format("the {} marker of producer {} (epoch {}) is at offset {} of {}", op.marker,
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
        return fmt::format("{} sent value {}{}", who, op.value,
                           op.txn < 0 ? std::string() : fmt::format(" in its transaction {}", op.txn));
      return {};
    case Function::read:
      return fmt::format("{} read value {} at offset {} of {}", who, op.value, number_text(op.offset), op.where.to_string());
    case Function::txn_init:
      if (op.type == Type::invoke)
        return fmt::format("{} began to initialize the transactional id {}", who, op.transactional_id);
      return fmt::format("the initialization by {} {}{}", who, outcome(op), error);
    case Function::txn_commit:
    case Function::txn_abort:
      return fmt::format("the {} of transaction {} by {} {}{}", op.function == Function::txn_commit ? "commit" : "abort",
                         op.txn, who, outcome(op), error);
    case Function::offset_commit:
      if (op.type == Type::invoke)
        return fmt::format("{} sent a commit of offset {} for {} as {} of group {}, generation {}{}", who,
                           number_text(op.offset), op.where.to_string(), op.member.empty() ? "a non-member" : op.member,
                           op.group, op.generation,
                           op.txn < 0 ? std::string() : fmt::format(", in its transaction {}", op.txn));
      return fmt::format("the commit of offset {} for {} by {} {}{}", number_text(op.offset), op.where.to_string(), who,
                         outcome(op), error);
    case Function::offset_fetch:
      if (op.type != Type::ok) return {};
      return fmt::format("{} fetched the committed offset of {} and received {}", who, op.where.to_string(),
                         number_text(op.offset));
    case Function::audit_offset:
      return fmt::format("the final fetch of group {}'s committed offset for {} returned {}", op.group,
                         op.where.to_string(), number_text(op.offset));
    case Function::audit_stable:
      return fmt::format("the final last stable offset of {} is {}", op.where.to_string(), number_text(op.offset));
    case Function::gain:
      return fmt::format("{} was assigned {} in generation {}", who, op.where.to_string(), op.generation);
    case Function::made_of:
      return fmt::format("{} produced value {} from the input at offset {} of {}", who, op.value, number_text(op.offset),
                         op.where.to_string());
    case Function::accept:
      return fmt::format("{} accepted value {}", who, op.value);
    case Function::audit:
      return op.producer_id < 0
                 ? std::string()
                 : fmt::format("the final read found value {} at offset {} of {}, written by producer {} (epoch {})", op.value,
                               number_text(op.offset), op.where.to_string(), op.producer_id, op.producer_epoch);
    default:
      return {};
  }
}

}  // namespace ordeal::checker
