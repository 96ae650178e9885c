// The properties of writes: their cross-checks, explanations and descriptions.
#include <fmt/format.h>

#include "checker/evidence/refusals.h"
#include "checker/properties/checks/checks.h"
#include "checker/properties/checks/checks_groups.h"
#include "checker/properties/checks/coverage.h"
#include "checker/properties/pairs.h"
#include "checker/properties/story.h"

namespace ordeal::checker {
namespace {

constexpr Area kWritesArea{"Writes", "acknowledged records are in the log, once and in order"};

void check_all_sends(Scope& scope) { check_sends(scope.index, scope.settings.acks, scope.findings); }

// The final read covered everything below `end.offset`. A record past it is missing only if that end is verified.
bool passed(const Operation& end, const Operation& what) {
  if (end.function != Function::audit_end || end.where != what.where) return false;
  if (what.offset >= 0 && what.offset < end.offset) return true;
  return end.type == Type::ok && what.time_ns < end.time_ns;
}

bool lost(const Ops& ops) {
  return any_pair(ops, [&](const Operation& send, const Operation& end) {
    return is_send(send, Type::ok) && passed(end, send) && !any(ops, [&](const Operation& op) {
             return op.function == Function::audit && op.where == send.where && op.value == send.value;
           });
  });
}

void explain_lost_write(Story& explanation, const Finding& finding) {
  explanation.title() = fmt::format("value {} was acknowledged at {} of {} and then lost", finding.value,
                                    offset_text(finding.offset), explanation.where());
  if (finding.offset < 0)
    explanation.title() =
        fmt::format("value {} was acknowledged by {} and then lost", finding.value, explanation.where());
  explanation.send_line(finding.value);
  explanation.seen_lines(finding.value, 2);
  explanation.audit_line();
  if (explanation.index().partitions[finding.object].removed(finding.offset))
    explanation.line(
        "the offset is below the log start offset, but neither retention nor a request could have deleted it");
  for (const LogRecord& other : explanation.records()) {
    if (other.offset != finding.offset || other.value == finding.value) continue;
    explanation.line(fmt::format("{} contains {}{} ({})", offset_text(finding.offset), value_text(other.value),
                                 epoch_text(other.leader_epoch), other.where));
    break;
  }
}

void check_one_log(Scope& scope, std::uint16_t object) { check_log(scope.index, object, scope.findings); }

bool vanished(const Ops& ops) {
  return any_pair(ops, [&](const Operation& read, const Operation& end) {
    return read.function == Function::read && end.function == Function::audit_end && end.where == read.where &&
           read.offset < end.offset &&
           !any(ops, [&](const Operation& op) { return op.function == Function::audit && same_place(op, read); });
  });
}

void explain_vanished_read(Story& explanation, const Finding& finding) {
  explanation.title() = fmt::format("{} was delivered at {} of {} and then lost", value_text(finding.value),
                                    offset_text(finding.offset), explanation.where());
  explanation.seen_lines(finding.value, 3);
  explanation.audit_line();
}

bool inconsistent(const Ops& ops) {
  const bool two_values = any_pair(ops, [](const Operation& a, const Operation& b) {
    const bool a_has_offset = seen(a) || is_send(a, Type::ok);
    return a_has_offset && (seen(b) || is_send(b, Type::ok)) && a.offset >= 0 && same_place(a, b) && a.value != b.value;
  });
  // The value was acknowledged at one offset and found at another, and the final read passed the first.
  return two_values || any_pair(ops, [&](const Operation& send, const Operation& found) {
           return is_send(send, Type::ok) && send.offset >= 0 && found.function == Function::audit &&
                  found.where == send.where && found.value == send.value && found.offset != send.offset &&
                  any(ops,
                      [&](const Operation& end) {
                        return end.function == Function::audit_end && end.where == send.where &&
                               send.offset < end.offset;
                      }) &&
                  !any(ops, [&](const Operation& op) { return seen(op) && same_place(op, send); });
         });
}

void explain_inconsistent_offsets(Story& explanation, const Finding& finding) {
  if (finding.other_offset < 0) {
    explanation.title() = fmt::format("value {} was acknowledged at {} of {} but is at a different offset",
                                      finding.value, offset_text(finding.offset), explanation.where());
    explanation.send_line(finding.value);
    explanation.seen_lines(finding.value, 2);
    return;
  }
  explanation.title() = fmt::format("{} of {} contained both {} and {}", offset_text(finding.offset),
                                    explanation.where(), value_text(finding.value), value_text(finding.other_value));
  for (const std::uint64_t value : {finding.value, finding.other_value}) {
    explanation.send_line(value);
    explanation.seen_lines(value, 1);
  }
}

bool duplicated(const Ops& ops) {
  return any_pair(ops, [](const Operation& a, const Operation& b) {
    const bool copies = seen(a) && seen(b) && a.where == b.where && a.value == b.value && a.offset != b.offset;
    const bool refused = a.function == Function::send && (a.type == Type::info || a.type == Type::fail) &&
                         (a.error_code == kOutOfOrderSequence || a.error.starts_with("OUT_OF_ORDER_SEQUENCE")) &&
                         b.function == Function::audit && b.value == a.value && b.where == a.where;
    return copies || refused;
  });
}

void explain_duplicate(Story& explanation, const Finding& finding) {
  explanation.send_line(finding.value);
  explanation.seen_lines(finding.value, 4);
  if (finding.other_offset < 0) {
    explanation.title() = fmt::format("value {} was rejected as out of order although {} contains it", finding.value,
                                      explanation.where());
    return;
  }
  explanation.title() =
      fmt::format("value {} appears at both {} and {} of {}", finding.value, offset_text(finding.offset),
                  offset_text(finding.other_offset), explanation.where());
  for (const history::AuditBatch& batch : explanation.index().partitions[finding.object].batches) {
    const bool holds = (batch.base_offset <= finding.offset && finding.offset <= batch.last_offset) ||
                       (batch.base_offset <= finding.other_offset && finding.other_offset <= batch.last_offset);
    if (holds) explanation.line(batch_text(batch));
  }
  if (finding.symptom == Symptom::rejected)
    explanation.line(
        "the client started a new producer epoch because the broker rejected a batch that the log contains");
}

bool shows_aborted_read(const Ops& ops) {
  return any_pair(ops, [](const Operation& send, const Operation& read) {
    return is_send(send, Type::fail) && seen(read) && read.value == send.value;
  });
}

void explain_aborted_read(Story& explanation, const Finding& finding) {
  explanation.title() = fmt::format("value {} was rejected, but it appears at {} of {}", finding.value,
                                    offset_text(finding.offset), explanation.where());
  explanation.send_line(finding.value);
  explanation.seen_lines(finding.value, 2);
}

bool foreign(const Operation& op) { return op.value == history::kForeignValue; }

bool is_corrupt(const Operation& op) { return op.error.starts_with("bad_crc") || op.error.starts_with("bad_size"); }

bool shows_phantom_value(const Ops& ops) {
  return any(ops, [&](const Operation& read) {
    if (!seen(read)) return false;
    return foreign(read)
               ? !is_corrupt(read)
               : !any(ops, [&](const Operation& op) { return is_send(op, Type::invoke) && op.value == read.value; });
  });
}

void explain_phantom_value(Story& explanation, const Finding& finding) {
  explanation.title() = fmt::format("{} appears at {} of {}, but no producer sent it", value_text(finding.value),
                                    offset_text(finding.offset), explanation.where());
  explanation.seen_lines(finding.value, 3);
}

bool shows_wrong_partition(const Ops& ops) {
  return any_pair(ops, [](const Operation& send, const Operation& read) {
    return is_send(send, Type::invoke) && seen(read) && read.value == send.value && read.where != send.where;
  });
}

void explain_wrong_partition(Story& explanation, const Finding& finding) {
  explanation.title() = fmt::format("value {} appears at {} of {}, but was sent to another partition", finding.value,
                                    offset_text(finding.offset), explanation.where());
  if (const Send* send = explanation.index().send_of(finding.value))
    explanation.line(
        fmt::format("the value was sent to {}", explanation.index().partitions[send->object].name.to_string()));
  explanation.send_line(finding.value);
  explanation.seen_lines(finding.value, 2);
}

void check_one_batches(Scope& scope, std::uint16_t object) { check_batches(scope.index, object, scope.findings); }

bool shows_corrupt_value(const Ops& ops) {
  return any(ops, [](const Operation& read) { return seen(read) && foreign(read) && is_corrupt(read); });
}

bool by_checksum(const Finding& finding, const Journal& /*journal*/) {
  return finding.symptom == Symptom::bad_checksum;
}

void explain_corrupt_value(Story& explanation, const Finding& finding) {
  if (finding.symptom == Symptom::bad_checksum) {
    explanation.title() =
        fmt::format("a batch at {} of {} has a wrong checksum", offset_text(finding.offset), explanation.where());
    explanation.batches_at(finding.offset);
    return;
  }
  explanation.title() =
      fmt::format("a corrupt value was returned at {} of {}", offset_text(finding.offset), explanation.where());
  for (const Operation& op : explanation.operations())
    if (op.offset == finding.offset && op.value == history::kForeignValue) {
      explanation.step(op.time_ns, fmt::format("{} read a corrupt value at {} of {}: {}", op.writer,
                                               offset_text(op.offset), explanation.where(), op.error));
      return;
    }
}

void check_all_order(Scope& scope) { check_send_order(scope.index, scope.findings); }

// Looks for the invocations and acknowledgements of two sends whose offsets are in the wrong order.
bool sends_reordered(const Ops& ops) {
  return any_pair(ops, [&](const Operation& a, const Operation& b) {
    if (!is_send(a, Type::invoke) || !is_send(b, Type::invoke) || !same_client(a, b) || a.where != b.where)
      return false;
    if (a.value == b.value || a.time_ns > b.time_ns) return false;
    return any_pair(ops, [&](const Operation& a_ok, const Operation& b_ok) {
      return is_send(a_ok, Type::ok) && is_send(b_ok, Type::ok) && a_ok.value == a.value && b_ok.value == b.value &&
             b_ok.offset >= 0 && a_ok.offset >= b_ok.offset;
    });
  });
}

void explain_nonmonotonic_send(Story& explanation, const Finding& finding) {
  explanation.title() =
      fmt::format("one producer sent value {} after value {}, but they are in the opposite order in {}", finding.value,
                  finding.other_value, explanation.where());
  explanation.send_line(finding.other_value);
  explanation.send_line(finding.value);
}

void check_one_real_time(Scope& scope, std::uint16_t object) { check_real_time(scope.index, object, scope.findings); }

bool real_time_broken(const Ops& ops) {
  return any_pair(ops, [&](const Operation& earlier, const Operation& later) {
    return is_send(earlier, Type::ok) && is_send(later, Type::ok) && earlier.where == later.where &&
           later.offset >= 0 && earlier.offset > later.offset && any(ops, [&](const Operation& invoke) {
             return is_send(invoke, Type::invoke) && invoke.value == later.value && earlier.time_ns < invoke.time_ns;
           });
  });
}

void explain_real_time_order(Story& explanation, const Finding& finding) {
  explanation.title() =
      fmt::format("value {} was acknowledged before value {} was sent, but they are in the opposite order in {}",
                  finding.other_value, finding.value, explanation.where());
  explanation.send_line(finding.other_value);
  explanation.send_line(finding.value);
}

bool by_batches(const Finding& /*finding*/, const Journal& /*journal*/) { return true; }

void explain_log_epoch_order(Story& explanation, const Finding& finding) {
  explanation.title() =
      fmt::format("the leader epoch decreases in {} at {}", explanation.where(), offset_text(finding.offset));
  explanation.batches_at(finding.other_offset);
  explanation.batches_at(finding.offset);
}

void explain_broken_sequence(Story& explanation, const Finding& finding) {
  explanation.title() = fmt::format("a producer's sequence numbers are not consecutive in {} at {}",
                                    explanation.where(), offset_text(finding.offset));
  explanation.batches_at(finding.other_offset);
  explanation.batches_at(finding.offset);
}

}  // namespace

constexpr PropertyKind kLostWrite{.name = "lost-write",
                                  .title = "no acknowledged write is lost",
                                  .says =
                                      "Every record that was acknowledged to a producer is in the log when the log is "
                                      "read back at the end of the run.",
                                  .broken = "an acknowledged write was lost",
                                  .area = &kWritesArea,
                                  .rules = "lost-write",
                                  .check = check_all_sends,
                                  .breaks = lost,
                                  .explain = explain_lost_write,
                                  .unchecked = coverage::acknowledged_writes};

constexpr PropertyKind kUnseen{.name = "unseen",
                               .title = "every acknowledged write is eventually readable",
                               .says =
                                   "Every acknowledged record can be read after the faults are healed and the cluster "
                                   "has recovered, however long that takes.",
                               .broken = "an acknowledged write was never seen",
                               .area = &kWritesArea,
                               .rules = "unseen",
                               .check = check_all_sends,
                               .unchecked = coverage::acknowledged_writes,
                               .secondary = true};

constexpr PropertyKind kVanishedRead{
    .name = "vanished-read",
    .title = "no delivered record is lost",
    .says = "Every record that a consumer received is still in the log at the end of the run.",
    .broken = "a delivered record was lost",
    .area = &kWritesArea,
    .rules = "committed",
    .check_partition = check_one_log,
    .breaks = vanished,
    .explain = explain_vanished_read,
    .unchecked = coverage::audited_reads,
    .secondary = true};

constexpr PropertyKind kInconsistentOffsets{
    .name = "inconsistent-offsets",
    .title = "the record at an offset never changes",
    .says = "All reads and acknowledgements agree on which record is at an offset, even across leader changes.",
    .broken = "an offset contained two different records",
    .area = &kWritesArea,
    .rules = "committed",
    .check = check_all_sends,
    .breaks = inconsistent,
    .explain = explain_inconsistent_offsets,
    .unchecked = coverage::offsets_seen_twice,
    .secondary = true};

constexpr PropertyKind kDuplicate{.name = "duplicate",
                                  .title = "no write appears twice",
                                  .says =
                                      "A record that the application sent once appears in the log at most once, "
                                      "however often the client retried the request.",
                                  .broken = "a write appears twice",
                                  .area = &kWritesArea,
                                  .rules = "duplicate",
                                  .check_partition = check_one_log,
                                  .check = check_all_sends,
                                  .breaks = duplicated,
                                  .explain = explain_duplicate,
                                  .unchecked = coverage::sent_records,
                                  .secondary = true};

constexpr PropertyKind kAbortedRead{
    .name = "aborted-read",
    .title = "no rejected write is ever read",
    .says = "A write that failed with an error that proves it was not appended never appears in the log.",
    .broken = "a rejected write appears in the log",
    .area = &kWritesArea,
    .rules = "aborted-read",
    .breaks = shows_aborted_read,
    .explain = explain_aborted_read,
    .unchecked = coverage::rejected_writes,
    .secondary = true};

constexpr PropertyKind kPhantomValue{.name = "phantom-value",
                                     .title = "every record was sent by a producer",
                                     .says = "Every record in the log was sent by one of the run's producers.",
                                     .broken = "a record appears that no producer sent",
                                     .area = &kWritesArea,
                                     .breaks = shows_phantom_value,
                                     .explain = explain_phantom_value,
                                     .unchecked = coverage::any_records,
                                     .secondary = true};

constexpr PropertyKind kWrongPartition{.name = "wrong-partition",
                                       .title = "no record appears in the wrong partition",
                                       .says = "A record appears only in the partition that it was sent to.",
                                       .broken = "a record appears in the wrong partition",
                                       .area = &kWritesArea,
                                       .breaks = shows_wrong_partition,
                                       .explain = explain_wrong_partition,
                                       .unchecked = coverage::several_partitions,
                                       .secondary = true};

constexpr PropertyKind kCorruptValue{
    .name = "corrupt-value",
    .title = "no corrupt value is returned",
    .says = "Consumers receive exactly the bytes that were sent, and every batch in the log has a valid checksum.",
    .broken = "a corrupt value was returned",
    .area = &kWritesArea,
    .rules = "corrupt-value",
    .check_partition = check_one_batches,
    .breaks = shows_corrupt_value,
    .without_witness = by_checksum,
    .explain = explain_corrupt_value,
    .unchecked = coverage::any_records,
    .secondary = true};

constexpr PropertyKind kNonmonotonicSend{.name = "nonmonotonic-send",
                                         .title = "one producer's writes keep their order",
                                         .says =
                                             "If a producer sends a record after its previous record to that partition "
                                             "has completed, the later record gets the higher offset.",
                                         .broken = "a producer's writes were reordered",
                                         .area = &kWritesArea,
                                         .rules = "send-order",
                                         .check = check_all_order,
                                         .breaks = sends_reordered,
                                         .explain = explain_nonmonotonic_send,
                                         .unchecked = coverage::sequential_sends,
                                         .secondary = true};

constexpr PropertyKind kIntNonmonotonicSend{.name = "int-nonmonotonic-send",
                                            .title = "one producer's pipelined writes keep their order",
                                            .says =
                                                "If a producer has two records in flight to one partition at the same "
                                                "time, the one that it sent first gets the lower offset.",
                                            .broken = "a producer's pipelined writes were reordered",
                                            .area = &kWritesArea,
                                            .rules = "send-order",
                                            .check = check_all_order,
                                            .breaks = sends_reordered,
                                            .explain = explain_nonmonotonic_send,
                                            .unchecked = coverage::pipelined_sends,
                                            .secondary = true};

constexpr PropertyKind kRealTimeOrder{.name = "real-time-order",
                                      .title = "offsets respect the real-time order of writes",
                                      .says =
                                          "If a write is acknowledged before another write to the same partition "
                                          "begins, it has the lower offset, even across producers.",
                                      .broken = "an acknowledged write was overtaken by a later one",
                                      .area = &kWritesArea,
                                      .rules = "real-time-order",
                                      .check_partition = check_one_real_time,
                                      .breaks = real_time_broken,
                                      .explain = explain_real_time_order,
                                      .unchecked = coverage::real_time_pairs,
                                      .secondary = true};

constexpr PropertyKind kLogEpochOrder{.name = "log-epoch-order",
                                      .title = "leader epochs never decrease along the log",
                                      .says =
                                          "The leader epochs of a partition's batches never decrease, so no write of a "
                                          "deposed leader follows a write of its successor.",
                                      .broken = "a leader epoch decreases along the log",
                                      .area = &kWritesArea,
                                      .rules = "log-epoch-order",
                                      .check_partition = check_one_batches,
                                      .without_witness = by_batches,
                                      .explain = explain_log_epoch_order,
                                      .unchecked = coverage::batch_epochs,
                                      .secondary = true};

constexpr PropertyKind kBrokenSequence{.name = "broken-sequence",
                                       .title = "a producer's sequence numbers are consecutive",
                                       .says =
                                           "Within a partition, the batches of one producer id and epoch have "
                                           "consecutive sequence numbers, without gaps or repeats.",
                                       .broken = "a producer's sequence numbers have a gap or a repeat",
                                       .area = &kWritesArea,
                                       .rules = "broken-sequence",
                                       .check_partition = check_one_batches,
                                       .without_witness = by_batches,
                                       .explain = explain_broken_sequence,
                                       .unchecked = coverage::batch_sequences,
                                       .secondary = true};

}  // namespace ordeal::checker
