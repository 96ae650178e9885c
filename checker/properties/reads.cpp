// The properties of reads: their cross-checks, explanations and descriptions.
#include <fmt/format.h>

#include "checker/properties/checks/checks.h"
#include "checker/properties/checks/checks_groups.h"
#include "checker/properties/checks/coverage.h"
#include "checker/properties/pairs.h"
#include "checker/properties/story.h"

namespace ordeal::checker {
namespace {

constexpr Area kReadsArea{"Reads", "consumers receive every record, in offset order"};

bool shows_read_before_write(const Ops& ops) {
  return any_pair(ops, [](const Operation& send, const Operation& read) {
    return is_send(send, Type::invoke) && seen(read) && read.value == send.value && read.time_ns < send.time_ns;
  });
}

void explain_read_before_write(Story& explanation, const Finding& finding) {
  explanation.title() = fmt::format("value {} of {} was read before it was sent", finding.value, explanation.where());
  explanation.seen_lines(finding.value, 1);
  explanation.send_line(finding.value);
}

void check_one_ends(Scope& scope, std::uint16_t object) {
  check_ends(scope.index, object, scope.settings.acks, scope.findings);
}

bool end_regressed(const Ops& ops, bool stale_too) {
  return any_pair(ops, [&](const Operation& invoke, const Operation& response) {
    if (invoke.function != Function::list_end || invoke.type != Type::invoke ||
        response.function != Function::list_end || response.type != Type::ok || !same_client(invoke, response) ||
        invoke.where != response.where || response.time_ns < invoke.time_ns)
      return false;
    const auto verified = [&](LeaderEpoch epoch) { return epoch >= 0 && epoch <= response.leader_epoch; };
    return any(ops, [&](const Operation& fact) {
      if (fact.where != response.where || fact.type != Type::ok || fact.time_ns >= invoke.time_ns) return false;
      if (fact.function == Function::list_end)
        return fact.offset > response.offset && (stale_too || verified(fact.leader_epoch));
      if (fact.function != Function::send || fact.offset < response.offset) return false;
      return stale_too || any(ops, [&](const Operation& audit) {
               // Strictly higher: a later leader than the appending one may have acknowledged the record.
               return audit.function == Function::audit && same_place(audit, fact) && audit.value == fact.value &&
                      audit.leader_epoch >= 0 && audit.leader_epoch < response.leader_epoch;
             });
    });
  });
}

void explain_end_offset_regression(Story& explanation, const Finding& finding) {
  explanation.title() = fmt::format("the end offset of {} regressed from {} to {}", explanation.where(),
                                    grouped(static_cast<std::uint64_t>(finding.other_offset)),
                                    grouped(static_cast<std::uint64_t>(finding.offset)));
  if (finding.value != history::kNoValue) {
    explanation.send_line(finding.value);
    explanation.seen_lines(finding.value, 1);
  }
  explanation.ref_lines();
}

void check_all_polls(Scope& scope) {
  check_polls(scope.index, scope.journal, scope.findings);
  if (scope.journal.has_groups) check_rebalances(scope);
}

// After an assignment, a member may start at an offset that was committed earlier or is committed later. These few
// operations cannot show all commits, so this verifies only that the member started above or below a known position.
bool began_elsewhere(const Ops& ops, bool below) {
  return any_pair(ops, [&](const Operation& gain, const Operation& read) {
    if (gain.function != Function::gain || read.function != Function::read || !same_client(gain, read) ||
        gain.where != read.where || read.time_ns < gain.time_ns)
      return false;
    const bool committed_before = any(ops, [&](const Operation& op) {
      const bool done = op.function == Function::offset_commit && op.type == Type::ok && op.where == read.where;
      return done && op.time_ns < gain.time_ns && (below ? read.offset < op.offset : true);
    });
    if (below) return committed_before;
    return any(ops, [&](const Operation& op) {
      return seen(op) && op.where == read.where && op.marker.empty() && op.offset < read.offset &&
             !(op.function == Function::read && same_client(op, read) && op.time_ns >= gain.time_ns);
    });
  });
}

// The record that was read first has been replaced by truncation, and already was when the next one was read.
bool read_past_truncation(const Ops& ops) {
  const auto in_final_log = [&](const Operation& read, bool same) {
    return any(ops, [&](const Operation& op) {
      return op.function == Function::audit && op.where == read.where && op.offset == read.offset &&
             (op.value == read.value) == same && (!same || op.leader_epoch == read.leader_epoch);
    });
  };
  return any_pair(ops, [&](const Operation& before, const Operation& after) {
    return before.function == Function::read && after.function == Function::read && same_client(before, after) &&
           before.where == after.where && before.offset < after.offset && before.time_ns <= after.time_ns &&
           after.leader_epoch != kNoEpoch && in_final_log(after, true) && in_final_log(before, false) &&
           !in_final_log(before, true);
  });
}

bool skipped(const Ops& ops) {
  return began_elsewhere(ops, false) || read_past_truncation(ops) ||
         any_pair(ops, [&](const Operation& before, const Operation& after) {
           const bool follows = after.function == Function::read && same_client(before, after) &&
                                before.where == after.where && before.time_ns <= after.time_ns;
           if (!follows || (before.function != Function::read && before.function != Function::assign)) return false;
           const Offset next = before.function == Function::read ? before.offset + 1 : before.offset;
           return any(ops, [&](const Operation& op) {
             return seen(op) && op.where == after.where && op.offset >= next && op.offset < after.offset &&
                    !(op.function == Function::read && same_client(op, after) && op.time_ns >= before.time_ns &&
                      op.time_ns <= after.time_ns);
           });
         });
}

void explain_poll_skip(Story& explanation, const Finding& finding) {
  explanation.title() =
      fmt::format("a consumer of {} skipped the record at {}", explanation.where(), offset_text(finding.offset));
  explanation.ref_lines();
  if (!finding.proof.empty()) explanation.course();
  explanation.seen_lines(finding.value, 1);
}

bool went_back(const Ops& ops) {
  return began_elsewhere(ops, true) || any_pair(ops, [](const Operation& before, const Operation& after) {
           if (after.function != Function::read || !same_client(before, after) || before.where != after.where)
             return false;
           if (before.time_ns > after.time_ns) return false;
           return (before.function == Function::read && after.offset <= before.offset) ||
                  (before.function == Function::assign && after.offset < before.offset);
         });
}

void explain_nonmonotonic_poll(Story& explanation, const Finding& finding) {
  explanation.title() = fmt::format("a consumer of {} moved backward from {} to {}", explanation.where(),
                                    offset_text(finding.other_offset), offset_text(finding.offset));
  if (!finding.proof.empty()) explanation.course();
  explanation.ref_lines();
}

}  // namespace

constexpr PropertyKind kReadBeforeWrite{
    .name = "read-before-write",
    .title = "no value is read before it was sent",
    .says = "A consumer never receives a record before the producer has started to send it.",
    .broken = "a value was read before it was sent",
    .area = &kReadsArea,
    .breaks = shows_read_before_write,
    .explain = explain_read_before_write,
    .unchecked = coverage::reads_during_sends,
    .secondary = true};

constexpr PropertyKind kEndOffsetRegression{.name = "end-offset-regression",
                                            .title = "the end offset never regresses",
                                            .says =
                                                "The current leader never returns an end offset (ListOffsets) that is "
                                                "lower than one returned earlier or that excludes a committed write.",
                                            .broken = "the end offset regressed",
                                            .area = &kReadsArea,
                                            .rules = "end-offset-regression",
                                            .check_partition = check_one_ends,
                                            .breaks = [](const Ops& ops) { return end_regressed(ops, false); },
                                            .breaks_if_stale = [](const Ops& ops) { return end_regressed(ops, true); },
                                            .explain = explain_end_offset_regression,
                                            .unchecked = coverage::end_offsets,
                                            .secondary = true};

constexpr PropertyKind kPollSkip{
    .name = "poll-skip",
    .title = "a consumer skips no record between polls",
    .says = "Each poll continues a partition where the consumer's previous poll ended, without skipping a record.",
    .broken = "a consumer skipped a record between polls",
    .area = &kReadsArea,
    .rules = "poll-skip",
    .check = check_all_polls,
    .breaks = skipped,
    .explain = explain_poll_skip,
    .unchecked = coverage::skips_between_polls,
    .secondary = true};

constexpr PropertyKind kIntPollSkip{
    .name = "int-poll-skip",
    .title = "a consumer skips no record within a poll",
    .says = "The records that one poll returns from a partition are consecutive, with no record skipped.",
    .broken = "a consumer skipped a record within a poll",
    .area = &kReadsArea,
    .rules = "int-poll-skip",
    .check = check_all_polls,
    .breaks = skipped,
    .explain = explain_poll_skip,
    .unchecked = coverage::skips_within_polls,
    .secondary = true};

constexpr PropertyKind kNonmonotonicPoll{.name = "nonmonotonic-poll",
                                         .title = "a consumer never moves backward between polls",
                                         .says =
                                             "A poll never returns an offset that the consumer has already passed, "
                                             "unless a seek or a rebalance reset its position.",
                                         .broken = "a consumer moved backward between polls",
                                         .area = &kReadsArea,
                                         .rules = "nonmonotonic-poll",
                                         .check = check_all_polls,
                                         .breaks = went_back,
                                         .explain = explain_nonmonotonic_poll,
                                         .unchecked = coverage::successive_polls,
                                         .secondary = true};

constexpr PropertyKind kIntNonmonotonicPoll{
    .name = "int-nonmonotonic-poll",
    .title = "a consumer never moves backward within a poll",
    .says = "The records that one poll returns from a partition have strictly increasing offsets.",
    .broken = "a consumer moved backward within a poll",
    .area = &kReadsArea,
    .rules = "int-nonmonotonic-poll",
    .breaks = went_back,
    .explain = explain_nonmonotonic_poll,
    .unchecked = coverage::polls_of_several_records,
    .secondary = true};

}  // namespace ordeal::checker
