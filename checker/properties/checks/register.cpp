// Which writes a committed offset can have come from.
//
// A plain commit takes effect between request and answer; without an answer, any time after the request or never, but
// not after the answer if that says that the generation is over. A
// commit that was refused may have been refused at a repetition only, so that it may have taken effect before. A
// commit in a transaction takes effect between the request to commit the transaction and its answer for those who ask
// for stable offsets; others may be told the old one a while longer, until the marker is there. Without an answer it
// does so before somebody else has the transactional id, or never. Of several in one transaction only the last counts.
// What was aborted or never asked to commit writes nothing. Nor does, by the order of records, what was staged before
// another offset was recorded that counts by the time the transaction commits (KAFKA-5247).
#include "checker/properties/checks/register.h"

#include <algorithm>

#include "checker/evidence/sort.h"
#include "checker/properties/witness.h"

namespace ordeal::checker {
namespace {

// Of several stagings for one object in one transaction, whether a later one that was accepted replaced this one.
bool replaced(const Scope& scope, const Txn& txn, std::uint32_t at) {
  const OffsetCommit& commit = scope.journal.commits[at];
  return std::ranges::any_of(txn.stagings, [&](std::uint32_t other) {
    const OffsetCommit& later = scope.journal.commits[other];
    return other > at && later.object == commit.object && later.group == commit.group && later.state == Sent::ok;
  });
}

const Session* taken_over(const Scope& scope, const Session& own) {
  const Session* first = nullptr;
  if (own.init_ok_ns == 0 || own.transactional_id.empty()) return first;
  for (const Session& other : scope.journal.sessions)
    if (other.init_ok_ns != 0 && other.transactional_id == own.transactional_id &&
        other.init_invoke_ns > own.init_ok_ns && (first == nullptr || other.init_ok_ns < first->init_ok_ns))
      first = &other;
  return first;
}

// The coordinator no longer knows who asked: no copy of the request can be accepted any more.
bool fenced(const Scope& scope, const OffsetCommit& commit) {
  if (!commit.done.valid()) return false;
  const auto& errors = scope.index.history->files[commit.file].side.errors;
  const auto why = errors.find(scope.index.record(commit.done).detail);
  return why != errors.end() && is_fencing(why->second.class_name);
}

void add_staged(const Scope& scope, std::uint32_t at, Register& into) {
  const OffsetCommit& commit = scope.journal.commits[at];
  const Txn& txn = scope.journal.txns[commit.txn];
  if (txn.ended == Ended::aborted || replaced(scope, txn, at)) return;
  const bool whole = scope.journal.closed[txn.file];
  if (txn.commit_ns == 0 && whole) return;
  Write write{commit.offset, txn.commit_ns == 0 ? commit.invoke_ns : txn.commit_ns, kForever, false, true, &commit};
  if (txn.ended == Ended::committed) write.end_ns = txn.end_ns;
  // Who takes the transactional id over is answered only after the transaction before is ended for good.
  if (write.end_ns == kForever) write.taken = taken_over(scope, scope.journal.sessions[txn.session]);
  if (write.taken != nullptr) write.end_ns = write.taken->init_ok_ns;
  write.certain = commit.state == Sent::ok && txn.ended == Ended::committed;
  into.writes.push_back(write);
}

// Whether a staged offset counts is not certain while another one may be recorded behind it and count first.
void doubt_overtaken(std::vector<Write>& by_invocation) {
  const auto recorded_by = [](const Write& write) {
    return write.commit->state == Sent::open ? kForever : write.commit->end_ns;
  };
  std::vector<std::pair<std::uint64_t, std::uint64_t>> latest_two;  // of the first n writes
  std::pair<std::uint64_t, std::uint64_t> latest;
  for (const Write& write : by_invocation) {
    const std::uint64_t at = recorded_by(write);
    latest = at >= latest.first ? std::pair(at, latest.first) : std::pair(latest.first, std::max(at, latest.second));
    latest_two.push_back(latest);
  }
  for (Write& write : by_invocation) {
    if (write.commit->txn == kNone || !write.certain) continue;
    const auto begun = std::ranges::lower_bound(by_invocation, write.end_ns, {}, &Write::invoke_ns);
    if (begun == by_invocation.begin()) continue;
    const auto [first, second] = latest_two[static_cast<std::size_t>(begun - by_invocation.begin()) - 1];
    const std::uint64_t of_others = first == recorded_by(write) ? second : first;
    if (of_others > write.commit->invoke_ns) write.certain = false;
  }
}

Registers build_registers(const Scope& scope) {
  Registers all;
  for (std::uint32_t at = 0; at < scope.journal.commits.size(); ++at) {
    const OffsetCommit& commit = scope.journal.commits[at];
    if (commit.group == kNone) continue;
    Register& reg = all[{commit.group, commit.object}];
    if (commit.txn != kNone) {
      add_staged(scope, at, reg);
    } else {
      Write write{commit.offset, commit.invoke_ns, commit.end_ns, commit.state == Sent::ok, false, &commit};
      if (commit.state == Sent::open && !fenced(scope, commit)) write.end_ns = kForever;
      reg.writes.push_back(write);
    }
  }
  for (const OffsetAnswer& answer : scope.journal.answers)
    all[{answer.group, answer.object}].answers.push_back(&answer);
  const bool any_open = std::ranges::find(scope.journal.closed, false) != scope.journal.closed.end();
  for (auto& [key, reg] : all) {
    sort_stably(reg.writes, &Write::invoke_ns);
    doubt_overtaken(reg.writes);
    reg.complete = !any_open;
  }
  return all;
}

}  // namespace

const Registers& registers_of(Scope& scope) {
  if (!scope.registers) scope.registers = std::make_shared<const Registers>(build_registers(scope));
  return *scope.registers;
}

bool may_have_retried(const Scope& scope, const OffsetCommit& commit) {
  return commit.end_ns > commit.invoke_ns + kSoonestRetryNs && scope.evidence.troubled_between(commit.invoke_ns, commit.end_ns);
}

std::optional<std::int64_t> first_skipped(const Scope& scope, const Gain& gain, std::int64_t from) {
  const Partition& partition = scope.index.partitions[gain.object];
  from = std::max(from, partition.log_start);
  for (std::size_t at = partition.map.lower_bound(from); at < partition.slot.size(); ++at) {
    const std::int64_t offset = partition.map.offset_at(at);
    if (offset >= gain.first) break;
    if (partition.slot[at] != kEmptySlot && scope.journal.shown_to(gain.file, gain.object, at)) return offset;
  }
  return std::nullopt;
}

bool resumes_from(const Scope& scope, const Gain& gain, const OffsetCommit& commit) {
  const std::int64_t from = std::max(commit.offset, scope.index.partitions[gain.object].highest_start);
  return commit.invoke_ns <= gain.read_ns && commit.offset <= gain.first && !first_skipped(scope, gain, from);
}

BoundsOf::BoundsOf(const Register& reg) : register_(reg) {
  std::int64_t low = INT64_MAX;
  std::int64_t high = -1;
  std::int64_t low_unstable = INT64_MAX;
  std::int64_t high_unstable = -1;
  std::uint64_t latest = 0;
  for (const Write& write : reg.writes) {
    if (write.end_ns == kForever) {
      low = std::min(low, write.offset);
      high = std::max(high, write.offset);
    } else {
      latest = std::max(latest, write.end_ns);
      if (write.certain) all_by_end_.push_back(&write);
      if (write.certain && !write.only_stable) plain_by_end_.push_back(&write);
    }
    // Who does not wait for transactions may be told of such a write late, so for him it has no end.
    if (write.end_ns == kForever || write.only_stable) {
      low_unstable = std::min(low_unstable, write.offset);
      high_unstable = std::max(high_unstable, write.offset);
    }
    perhaps_.emplace_back(low, high);
    perhaps_unstable_.emplace_back(low_unstable, high_unstable);
    latest_end_.push_back(latest);
  }
  const auto prepare = [](std::vector<const Write*>& by_end, std::vector<const Write*>& latest_of) {
    std::ranges::sort(by_end, {}, &Write::end_ns);
    for (const Write* write : by_end)
      latest_of.push_back(latest_of.empty() || write->invoke_ns > latest_of.back()->invoke_ns ? write
                                                                                              : latest_of.back());
  };
  prepare(all_by_end_, all_latest_);
  prepare(plain_by_end_, plain_latest_);
}

Bounds BoundsOf::at(std::uint64_t at_ns, std::uint64_t until_ns, bool stable) const {
  Bounds bounds;
  const auto& by_end = stable ? all_by_end_ : plain_by_end_;
  const auto done = std::ranges::lower_bound(by_end, at_ns, {}, &Write::end_ns) - by_end.begin();
  if (done > 0) bounds.latest = (stable ? all_latest_ : plain_latest_)[static_cast<std::size_t>(done) - 1];
  const std::uint64_t since = bounds.latest == nullptr ? 0 : bounds.latest->invoke_ns;
  const auto& writes = register_.writes;
  auto begun =
      static_cast<std::size_t>(std::ranges::upper_bound(writes, until_ns, {}, &Write::invoke_ns) - writes.begin());
  if (begun == 0) return bounds;
  std::tie(bounds.low, bounds.high) = (stable ? perhaps_ : perhaps_unstable_)[begun - 1];
  // Backwards, until everything certain had ended before the latest one began.
  for (; begun-- > 0 && latest_end_[begun] >= since;) {
    const Write& write = writes[begun];
    if (write.end_ns < since) continue;
    bounds.low = std::min(bounds.low, write.offset);
    bounds.high = std::max(bounds.high, write.offset);
  }
  return bounds;
}

}  // namespace ordeal::checker
