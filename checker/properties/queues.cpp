// The properties of share groups (KIP-932): their records, second opinions and stories. checks/check_queues.cpp finds
// them.
#include <fmt/format.h>

#include <algorithm>

#include "checker/properties/checks/checks_groups.h"
#include "checker/properties/pairs.h"
#include "checker/properties/story.h"
#include "checker/properties/words.h"

namespace ordeal::checker {
namespace queues {
namespace {

using history::Function;
using history::Type;

constexpr Area kArea{"Queues", "a record goes to one consumer at a time, until one has settled it"};

bool handed(const Operation& op) { return is(op, Function::acquire, Type::ok) && op.offset >= 0; }
bool by_one(const Operation& a, const Operation& b) { return a.writer == b.writer && a.process == b.process; }
bool of_one(const Operation& a, const Operation& b) { return a.where == b.where && a.offset == b.offset; }

// Calls `holds` with each confirmed acknowledgement, and each delivery of its record that was requested after it, or
// that was received after it with a count that is no lower.
template <class Holds>
bool after_confirmed(const Ops& ops, const Holds& holds) {
  for (const Operation& said : ops) {
    if (!is(said, Function::acknowledge, Type::ok)) continue;
    for (const Operation& again : ops) {
      const auto asks = [&](const Operation& op) {
        return is(op, Function::acquire, Type::invoke) && by_one(op, again) && op.time_ns > said.time_ns &&
               op.time_ns <= again.time_ns;
      };
      const auto counts_no_higher = [&](const Operation& op) {
        return handed(op) && by_one(op, said) && of_one(op, said) && op.time_ns <= said.time_ns &&
               again.time_ns > said.time_ns && op.deliveries <= again.deliveries;
      };
      if (!handed(again) || !of_one(said, again)) continue;
      if ((std::ranges::any_of(ops, asks) || std::ranges::any_of(ops, counts_no_higher)) && holds(said, again))
        return true;
    }
  }
  return false;
}

bool delivered_after_ack(const Ops& ops) {
  return after_confirmed(ops, [](const Operation& said, const Operation&) {
    return said.outcome == "accept" || said.outcome == "reject";
  });
}

bool count_regressed(const Ops& ops) {
  return after_confirmed(ops, [&](const Operation& said, const Operation& again) {
    return said.outcome == "release" && std::ranges::any_of(ops, [&](const Operation& op) {
             return handed(op) && by_one(op, said) && of_one(op, said) && op.time_ns <= said.time_ns &&
                    op.deliveries >= again.deliveries;
           });
  });
}

// A second consumer was handed it before the first had said anything.
bool locked_twice(const Ops& ops) {
  for (const Operation& first : ops) {
    for (const Operation& second : ops) {
      const auto says_later = [&](const Operation& op) {
        return is(op, Function::acknowledge, Type::invoke) && by_one(op, first) && of_one(op, first) &&
               op.time_ns > second.time_ns;
      };
      if (handed(first) && handed(second) && of_one(first, second) && !by_one(first, second) &&
          first.time_ns <= second.time_ns && std::ranges::any_of(ops, says_later))
        return true;
    }
  }
  return false;
}

bool no_witness(const Finding& /*finding*/, const Journal& /*journal*/) { return true; }

std::string sentence(const Story& story, const Operation& op) {
  const std::string who = fmt::format("{} ({})", op.writer, op.process);
  const std::string when = story.at(op.time_ns);
  const std::string broker = op.node == kNoNode ? "" : fmt::format(" by n{}", op.node);
  if (op.function == Function::audit_queue)
    return fmt::format("in the end group {} has its start at {}", op.group, number_text(op.offset));
  if (op.function == Function::lower_limit)
    return fmt::format("{} was told at {} that the delivery limit is {} now", who, when, op.offset);
  if (handed(op))
    return fmt::format("{} was handed {}{} at {}: delivery {}", who, offset_text(op.offset), broker, when,
                       op.deliveries);
  if (is(op, Function::acquire, Type::ok))
    return fmt::format("{} was told{} at {} that there is nothing to deliver", who, broker, when);
  if (op.function != Function::acknowledge) return "";
  if (op.type == Type::invoke)
    return fmt::format("{} asked to {} {} at {}", who, op.outcome, offset_text(op.offset), when);
  if (op.type == Type::ok) return fmt::format("{} was told at {} that it is done", who, when);
  return fmt::format("{} {} at {}: {}", who, op.type == Type::fail ? "was refused" : "got no certain answer", when,
                     op.error);
}

void tell(Story& story, const Finding& finding) {
  story.title() = fmt::format("{}: {} of {}", finding.prop->broken, offset_text(finding.offset), story.where());
  story.send_line(finding.value);
  for (const Operation& op : story.operations())
    if (std::string line = sentence(story, op); !line.empty()) story.line(std::move(line));
  if (finding.because == Cause::deposed_leader)
    story.line("a deposed leader may have delivered it, which Kafka allows");
  if (finding.because == Cause::lowered_limit)
    story.line("allowed: a record that waits when the limit is lowered to its count is delivered once more");
  if (finding.because == Cause::unseen_deliveries)
    story.line("allowed: its deliveries may have been used up by fetches whose records no consumer saw");
}

void tell_redelivery(Story& story, const Finding& finding) {
  tell(story, finding);
  story.line(
      "nothing that was said of it had been confirmed: its lock, its session or its leader ended first, or an answer "
      "was lost");
}

std::string unless_looked(const Scope& scope, Prop prop, const char* reason) {
  return scope.findings.of(prop).looked == 0 ? reason : "";
}

std::string no_contention(const Scope& scope) {
  return unless_looked(scope, &kDoubleLock,
                       "no member provably held a lock while another member consumed the same partition; that needs "
                       "more members than partitions and, except with the native client, a period without faults");
}

std::string no_settlement(const Scope& scope) {
  return unless_looked(scope, &kDeliveredAfterAck,
                       "no accept or reject was confirmed by a broker that is known to have been the latest leader");
}

std::string limit_not_reached(const Scope& scope) {
  return unless_looked(scope, &kDeliveryLimit, "no record was released or left to expire at its delivery limit");
}

std::string no_release(const Scope& scope) {
  return unless_looked(scope, &kDeliveryCountRegression,
                       "no release was confirmed by a broker that is known to have been the latest leader");
}

std::string unexplained_records(const Scope& scope) {
  const std::uint64_t undecided = scope.findings.of(&kForgottenRecord).unknown;
  if (undecided == 0) return unless_looked(scope, &kForgottenRecord, "no acknowledgement was confirmed");
  return fmt::format(
      "{} of the records in the log were neither settled nor delivered up to the limit, and the history does not show "
      "whether the broker forgot them: the drain may have ended too early, or lost fetch responses may have used up "
      "their deliveries (only the native client reports lost and empty fetches)",
      grouped(undecided));
}

std::string no_expiry(const Scope& scope) {
  return unless_looked(scope, &kLockNotReturned,
                       "no member let a lock expire under one leader and, except with the native client, in a period "
                       "without faults");
}

constexpr PropertyKind of_queues(PropertyKind kind) {
  kind.area = &kArea;
  kind.needs = &Journal::has_queues;
  kind.check_partition = check_queues;
  if (kind.breaks == nullptr) kind.without_witness = no_witness;
  if (kind.tell == nullptr) kind.tell = tell;
  return kind;
}

}  // namespace
}  // namespace queues

constexpr PropertyKind kDoubleLock =
    queues::of_queues({.name = "double-lock",
                       .title = "one leader locks no record for two consumers at once",
                       .says = "While a consumer's lock lasts, its leader gives the record to no other.",
                       .broken = "a record was locked for two consumers",
                       .rules = "queues",
                       .breaks = queues::locked_twice,
                       .unchecked = queues::no_contention,
                       .secondary = true});

constexpr PropertyKind kDeliveredAfterAck = queues::of_queues(
    {.name = "delivered-after-ack",
     .title = "what was accepted or rejected is not delivered again",
     .says = "Once an acknowledgement is confirmed the record is gone for that group, whoever leads next.",
     .broken = "a record was delivered after it was settled",
     .rules = "queues",
     .breaks = queues::delivered_after_ack,
     .unchecked = queues::no_settlement});

constexpr PropertyKind kDeliveryLimit =
    queues::of_queues({.name = "delivery-limit",
                       .title = "no record is delivered beyond its limit",
                       .says = "No delivery has a count above the group's share.delivery.count.limit, but one after "
                               "that was lowered.",
                       .broken = "a record was delivered beyond its limit",
                       .rules = "always",
                       .unchecked = queues::limit_not_reached,
                       .secondary = true});

constexpr PropertyKind kDeliveryCountRegression =
    queues::of_queues({.name = "delivery-count-regression",
                       .title = "a released record comes back with a higher count",
                       .says = "A delivery whose release was confirmed counts towards the limit, whoever leads next.",
                       .broken = "a delivery count went back",
                       .rules = "queues",
                       .breaks = queues::count_regressed,
                       .unchecked = queues::no_release,
                       .secondary = true});

constexpr PropertyKind kForgottenRecord =
    queues::of_queues({.name = "forgotten-record",
                       .title = "every record of a queue is settled or delivered to its limit",
                       .says = "From the group's start offset on each record is delivered until a consumer settles it, "
                               "or its deliveries are used up.",
                       .broken = "a record was forgotten",
                       .rules = "queues",
                       .unchecked = queues::unexplained_records});

constexpr PropertyKind kLockNotReturned = queues::of_queues(
    {.name = "lock-not-returned",
     .title = "what a silent consumer held comes back",
     .says = "The records of a consumer that died or stands still are available again when their lock has run out.",
     .broken = "a lock outlasted its time",
     .rules = "queues",
     .unchecked = queues::no_expiry,
     .secondary = true});

constexpr PropertyKind kRedelivery =
    queues::of_queues({.name = "redelivery",
                       .title = "a record is delivered again only if it was released",
                       .says = "Share groups do not promise this: a record comes again when its lock ran out, its "
                               "leader changed or an acknowledgement was lost.",
                       .broken = "a record was delivered again",
                       .rules = "at-least-once-unordered",
                       .tell = queues::tell_redelivery});

constexpr PropertyKind kDeliveryOrder =
    queues::of_queues({.name = "delivery-order",
                       .title = "a consumer of a queue is handed records in order",
                       .says = "Share groups do not promise this: what others gave back comes between later records.",
                       .broken = "an earlier record was delivered after this one",
                       .rules = "at-least-once-unordered"});

}  // namespace ordeal::checker
