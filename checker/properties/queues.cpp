// The properties of share groups (KIP-932): their cross-checks, explanations and descriptions. The checks are in
// checks/check_queues.cpp.
#include <fmt/format.h>

#include <algorithm>

#include "checker/properties/checks/checks_groups.h"
#include "checker/properties/pairs.h"
#include "checker/properties/story.h"
#include "checker/properties/words.h"
#include "workloads/history/shares.h"

namespace ordeal::checker {
namespace queues {
namespace {

using history::Function;
using history::Type;

constexpr Area kArea{"Share groups",
                     "a record is delivered to one consumer at a time, until it is accepted or rejected"};

bool is_delivery(const Operation& op) { return is(op, Function::acquire, Type::ok) && op.offset >= 0; }
bool by_one(const Operation& a, const Operation& b) { return a.writer == b.writer && a.process == b.process; }
bool of_one(const Operation& a, const Operation& b) { return a.where == b.where && a.offset == b.offset; }

// Calls `holds` with each confirmed acknowledgement, and each delivery of its record that was requested after it, or
// that was received after it with a count that is no lower.
template <class Holds>
bool after_confirmed(const Ops& ops, const Holds& holds) {
  for (const Operation& ack : ops) {
    if (!is(ack, Function::acknowledge, Type::ok)) continue;
    for (const Operation& again : ops) {
      const auto requests = [&](const Operation& op) {
        return is(op, Function::acquire, Type::invoke) && by_one(op, again) && op.time_ns > ack.time_ns &&
               op.time_ns <= again.time_ns;
      };
      const auto counts_no_higher = [&](const Operation& op) {
        return is_delivery(op) && by_one(op, ack) && of_one(op, ack) && op.time_ns <= ack.time_ns &&
               again.time_ns > ack.time_ns && op.deliveries <= again.deliveries;
      };
      if (!is_delivery(again) || !of_one(ack, again)) continue;
      if ((std::ranges::any_of(ops, requests) || std::ranges::any_of(ops, counts_no_higher)) && holds(ack, again))
        return true;
    }
  }
  return false;
}

bool delivered_after_ack(const Ops& ops) {
  return after_confirmed(
      ops, [](const Operation& ack, const Operation&) { return ack.outcome == "accept" || ack.outcome == "reject"; });
}

bool count_regressed(const Ops& ops) {
  const auto is_release = [](const Operation& op) {
    return is(op, Function::acknowledge, Type::ok) && op.outcome == "release";
  };
  for (const Operation& first : ops)
    for (const Operation& again : ops)
      if (&first != &again && is_delivery(first) && is_delivery(again) && of_one(first, again) &&
          first.node == again.node && first.deliveries == again.deliveries && std::ranges::any_of(ops, is_release))
        return true;
  return after_confirmed(ops, [&](const Operation& ack, const Operation& again) {
    return ack.outcome == "release" && std::ranges::any_of(ops, [&](const Operation& op) {
             return is_delivery(op) && by_one(op, ack) && of_one(op, ack) && op.time_ns <= ack.time_ns &&
                    op.deliveries >= again.deliveries;
           });
  });
}

// A second consumer acquired the record before the first had acknowledged it.
bool locked_twice(const Ops& ops) {
  for (const Operation& first : ops) {
    for (const Operation& second : ops) {
      const auto acks_later = [&](const Operation& op) {
        return is(op, Function::acknowledge, Type::invoke) && by_one(op, first) && of_one(op, first) &&
               op.time_ns > second.time_ns;
      };
      if (is_delivery(first) && is_delivery(second) && of_one(first, second) && !by_one(first, second) &&
          first.time_ns <= second.time_ns && std::ranges::any_of(ops, acks_later))
        return true;
    }
  }
  return false;
}

bool no_witness(const Finding& /*finding*/, const Journal& /*journal*/) { return true; }

std::string sentence(const Operation& op) {
  const std::string who = fmt::format("{} ({})", op.writer, op.process);
  const std::string broker = op.node == kNoNode ? "" : fmt::format(" from n{}", op.node);
  if (op.function == Function::audit_queue)
    return fmt::format("the final start offset of share group {} is {}", op.group, number_text(op.offset));
  if (op.function == Function::lower_limit) return fmt::format("{} lowered the delivery limit to {}", who, op.offset);
  if (is_delivery(op))
    return fmt::format("{} acquired {}{} with delivery count {}", who, offset_text(op.offset), broker, op.deliveries);
  if (is(op, Function::acquire, Type::ok) && op.deliveries == history::kPassedOver)
    return fmt::format("{} fetched this partition{} and received none of its records", who, broker);
  if (is(op, Function::acquire, Type::ok)) return fmt::format("{} received an empty fetch response{}", who, broker);
  if (op.function != Function::acknowledge) return "";
  if (op.type == Type::invoke)
    return fmt::format("{} sent a request to {} {}", who, op.outcome, offset_text(op.offset));
  if (op.type == Type::ok) return fmt::format("the acknowledgement by {} was confirmed", who);
  return fmt::format("the acknowledgement by {} {}: {}", who,
                     op.type == Type::fail ? "failed" : "has an unknown outcome", op.error);
}

void explain(Story& explanation, const Finding& finding) {
  explanation.title() =
      fmt::format("{}: {} of {}", finding.prop->broken, offset_text(finding.offset), explanation.where());
  explanation.send_line(finding.value);
  for (const Operation& op : explanation.operations())
    if (std::string line = sentence(op); !line.empty()) explanation.step(op.time_ns, std::move(line));
}

void explain_redelivery(Story& explanation, const Finding& finding) {
  explain(explanation, finding);
  explanation.line(
      "no acknowledgement of the record had been confirmed: its lock expired, its session ended, the leader changed or "
      "a response was lost");
}

void explain_starvation(Story& explanation, const Finding& finding) {
  explain(explanation, finding);
  explanation.line(
      "no member received or held a record of this partition between those fetches, and no fault was active");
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
  if (undecided == 0) {
    return unless_looked(scope, &kForgottenRecord,
                         "no acknowledgement was confirmed, or faults could have hidden the deliveries of any record");
  }
  return fmt::format(
      "{} of the records in the log were neither accepted, rejected nor delivered up to the limit, and the history "
      "does not show whether the broker forgot them: the drain may have ended too early, or lost fetch responses may "
      "have used up their deliveries (only the native client reports lost and empty fetches)",
      grouped(undecided));
}

std::string no_expiry(const Scope& scope) {
  return unless_looked(scope, &kLockNotReturned,
                       "no member let a lock expire under one leader and, except with the native client, in a period "
                       "without faults in which a later record was delivered");
}

std::string no_series_of_fetches(const Scope& scope) {
  return unless_looked(scope, &kStarvedPartition,
                       "no member kept fetching a partition for 2 s between faults; that needs acks=all and the native "
                       "client, which reports the partitions of each fetch");
}

constexpr PropertyKind share_group_property(PropertyKind kind) {
  kind.area = &kArea;
  kind.needs = &Journal::has_queues;
  kind.check_partition = check_queues;
  if (kind.breaks == nullptr) kind.without_witness = no_witness;
  if (kind.explain == nullptr) kind.explain = explain;
  return kind;
}

}  // namespace
}  // namespace queues

constexpr PropertyKind kDoubleLock = queues::share_group_property(
    {.name = "double-lock",
     .title = "no record is locked for two consumers at the same time",
     .says = "While a consumer holds the acquisition lock on a record, the leader that granted it "
             "delivers the record to no other consumer.",
     .broken = "a record was locked for two consumers",
     .rules = "queues",
     .breaks = queues::locked_twice,
     .unchecked = queues::no_contention,
     .secondary = true});

constexpr PropertyKind kDeliveredAfterAck = queues::share_group_property(
    {.name = "delivered-after-ack",
     .title = "an accepted or rejected record is not delivered again",
     .says = "Once the broker confirms that a record was accepted or rejected, the share group never "
             "receives it again, even after a leader change.",
     .broken = "a record was delivered after it was accepted or rejected",
     .rules = "queues",
     .breaks = queues::delivered_after_ack,
     .unchecked = queues::no_settlement});

constexpr PropertyKind kDeliveryLimit = queues::share_group_property(
    {.name = "delivery-limit",
     .title = "no record exceeds the delivery limit",
     .says = "A delivery count never exceeds the group's share.delivery.count.limit, except for one "
             "more delivery after the limit is lowered.",
     .broken = "a record exceeded the delivery limit",
     .rules = "always",
     .unchecked = queues::limit_not_reached,
     .secondary = true});

constexpr PropertyKind kDeliveryCountRegression = queues::share_group_property(
    {.name = "delivery-count-regression",
     .title = "a released record is redelivered with a higher delivery count",
     .says = "A delivery whose release was confirmed counts towards the delivery limit, even after a leader change.",
     .broken = "a delivery count regressed",
     .rules = "queues",
     .breaks = queues::count_regressed,
     .unchecked = queues::no_release,
     .secondary = true});

constexpr PropertyKind kForgottenRecord = queues::share_group_property(
    {.name = "forgotten-record",
     .title = "every record is accepted, rejected or delivered up to the limit",
     .says = "Every record from the share group's start offset onward is delivered until a consumer "
             "accepts or rejects it, or it reaches the delivery limit.",
     .broken = "a record was forgotten",
     .rules = "queues",
     .unchecked = queues::unexplained_records});

constexpr PropertyKind kLockNotReturned = queues::share_group_property(
    {.name = "lock-not-returned",
     .title = "a record becomes available again when its lock expires",
     .says = "Records acquired by a consumer that crashed or stalled become available again when "
             "their acquisition lock expires.",
     .broken = "a record stayed locked after its lock expired",
     .rules = "queues",
     .unchecked = queues::no_expiry,
     .secondary = true});

constexpr PropertyKind kStarvedPartition = queues::share_group_property(
    {.name = "starved-partition",
     .title = "every partition that a share consumer fetches makes progress",
     .says = "A leader does not keep passing over a partition that has available records, even while other "
             "partitions have a backlog.",
     .broken = "a partition was starved",
     .rules = "queues",
     .explain = queues::explain_starvation,
     .unchecked = queues::no_series_of_fetches,
     .secondary = true});

constexpr PropertyKind kRedelivery = queues::share_group_property(
    {.name = "redelivery",
     .title = "a record is delivered again only if it was released",
     .says = "A record is delivered again only after a release, which share groups do not guarantee: they also "
             "redeliver when a lock expires, the leader changes or an acknowledgement is lost.",
     .broken = "a record was delivered again",
     .rules = "at-least-once-unordered",
     .explain = queues::explain_redelivery});

constexpr PropertyKind kDeliveryOrder = queues::share_group_property(
    {.name = "delivery-order",
     .title = "a share consumer receives records in offset order",
     .says = "A share consumer receives the records of a partition in offset order, which share groups do "
             "not guarantee: redelivered records arrive among later ones.",
     .broken = "an earlier record was delivered after this one",
     .rules = "at-least-once-unordered"});

}  // namespace ordeal::checker
