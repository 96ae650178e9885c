// The properties of consumer groups: their cross-checks, explanations and descriptions.
#include <fmt/format.h>

#include "checker/properties/checks/checks_groups.h"
#include "checker/properties/checks/coverage.h"
#include "checker/properties/pairs.h"
#include "checker/properties/story.h"

namespace ordeal::checker {
namespace {

constexpr Area kGroupsArea{"Consumer groups", "each partition has one owner, and committed offsets persist"};

// Whether `invoke` is the request of the accepted commit `ok`.
bool accepted(const Operation& invoke, const Operation& ok) {
  return is(invoke, Function::offset_commit, Type::invoke) && is(ok, Function::offset_commit, Type::ok) &&
         same_client(invoke, ok) && invoke.where == ok.where && invoke.offset == ok.offset &&
         invoke.time_ns <= ok.time_ns;
}

bool was_accepted(const Ops& ops, const Operation& invoke) {
  return any(ops, [&](const Operation& ok) { return accepted(invoke, ok); });
}

bool two_owners(const Ops& ops) {
  return any_pair(ops, [&](const Operation& a, const Operation& b) {
    return was_accepted(ops, a) && was_accepted(ops, b) && a.group == b.group && a.where == b.where &&
           a.generation >= 0 && a.generation == b.generation && a.member != b.member;
  });
}

void explain_double_ownership(Story& explanation, const Finding& /*finding*/) {
  explanation.title() = fmt::format("two members committed offsets for {} in the same generation", explanation.where());
  explanation.course();
}

bool fenced(const Ops& ops) {
  return any_pair(ops, [&](const Operation& newer, const Operation& older) {
    return older.function == Function::offset_commit && was_accepted(ops, older) && newer.group == older.group &&
           older.generation >= 0 && newer.generation > older.generation &&
           any(ops, [&](const Operation& ok) { return accepted(newer, ok) && ok.time_ns < older.time_ns; });
  });
}

// Commits of one static member are accepted from one process, then from its successor, then from the first again.
bool revived(const Ops& ops) {
  const auto follows = [&](const Operation& before, const Operation& after) {
    return before.group == after.group && before.member == after.member && was_accepted(ops, after) &&
           any(ops, [&](const Operation& ok) { return accepted(before, ok) && ok.time_ns < after.time_ns; });
  };
  return any_pair(ops, [&](const Operation& first, const Operation& second) {
    return !same_client(first, second) && follows(first, second) &&
           any(ops, [&](const Operation& third) { return same_client(first, third) && follows(second, third); });
  });
}

bool shows_fenced_commit(const Ops& ops) { return fenced(ops) || revived(ops); }

void explain_fenced_commit(Story& explanation, const Finding& finding) {
  explanation.title() = fmt::format("offset {} of {} was committed by a member that had been replaced",
                                    number_text(finding.offset), explanation.where());
  explanation.course();
}

// The time at which another producer took over the transactional id.
std::uint64_t taken_of(const Ops& ops, const Operation& commit) {
  std::uint64_t taken = UINT64_MAX;
  any_pair(ops, [&](const Operation& own, const Operation& other) {
    if (!is(own, Function::txn_init, Type::invoke) || !is(other, Function::txn_init, Type::invoke) ||
        !same_client(own, commit) || same_client(own, other) || own.transactional_id != other.transactional_id)
      return false;
    const auto had = [&](const Operation& init) {
      for (const Operation& op : ops)
        if (is(op, Function::txn_init, Type::ok) && same_client(op, init)) return op.time_ns;
      return std::uint64_t{UINT64_MAX};
    };
    if (had(own) < other.time_ns) taken = std::min(taken, had(other));
    return false;
  });
  return taken;
}

std::uint64_t until_of(const Ops& ops, const Operation& commit) {
  std::uint64_t until = UINT64_MAX;
  for (const Operation& op : ops) {
    const bool plain = commit.txn == history::kNoTxn && op.function == Function::offset_commit &&
                       op.type != Type::invoke && (op.type != Type::info || is_fencing(op.error)) &&
                       same_client(op, commit) && op.where == commit.where && op.offset == commit.offset &&
                       op.time_ns >= commit.time_ns;
    const bool txn_committed = commit.txn != history::kNoTxn && is(op, Function::txn_commit, Type::ok) &&
                               same_client(op, commit) && op.txn == commit.txn;
    if (plain || txn_committed) until = std::min(until, op.time_ns);
  }
  return commit.txn == history::kNoTxn ? until : std::min(until, taken_of(ops, commit));
}

// The earliest time at which a commit can have taken effect: its request, or the commit request of its transaction.
std::uint64_t from_of(const Ops& ops, const Operation& commit) {
  if (commit.txn == history::kNoTxn) return commit.time_ns;
  for (const Operation& op : ops)
    if (is(op, Function::txn_commit, Type::invoke) && same_client(op, commit) && op.txn == commit.txn)
      return op.time_ns;
  return commit.time_ns;
}

bool is_fetch(const Operation& op) {
  return op.function == Function::offset_fetch || op.function == Function::audit_offset;
}

// Whether a fetch returned a value that only transactions had staged, although a commit that began after the staging
// had taken effect before the fetch began.
bool overtaken_again(const Ops& ops, const Operation& response, std::uint64_t requested_ns) {
  const auto of_value = [&](const Operation& op) {
    return is(op, Function::offset_commit, Type::invoke) && op.where == response.where && op.offset == response.offset;
  };
  return any(ops, of_value) && any(ops, [&](const Operation& later) {
           if (!is(later, Function::offset_commit, Type::invoke) || later.where != response.where || of_value(later))
             return false;
           const bool still_possible = any(ops, [&](const Operation& op) {
             return of_value(op) && (op.txn == history::kNoTxn || !any(ops, [&](const Operation& ok) {
                                       return accepted(op, ok) && ok.time_ns < later.time_ns;
                                     }));
           });
           return was_accepted(ops, later) && until_of(ops, later) < requested_ns && !still_possible;
         });
}

bool regressed(const Ops& ops) {
  const auto is_commit = [](const Operation& op) { return is(op, Function::offset_commit, Type::invoke); };
  // The time at which the request of a response began.
  const auto began = [&](const Operation& response) {
    std::uint64_t at = response.time_ns;
    if (response.function == Function::offset_fetch)
      for (const Operation& op : ops)
        if (is(op, Function::offset_fetch, Type::invoke) && same_client(op, response) && op.where == response.where &&
            op.time_ns <= response.time_ns)
          at = op.time_ns;
    return at;
  };
  // The earliest completion and latest invocation of one value. If two such zones overlap, no register explains them.
  const auto zone = [&](const Operation& of) {
    std::pair<std::uint64_t, std::uint64_t> span{UINT64_MAX, 0};
    if (of.offset < 0) span.first = 0;
    for (const Operation& op : ops) {
      if (op.where != of.where || op.offset != of.offset) continue;
      if (is_commit(op)) {
        span.first = std::min(span.first, until_of(ops, op));
        span.second = std::max(span.second, from_of(ops, op));
      } else if (is_fetch(op) && op.type == Type::ok) {
        span.first = std::min(span.first, op.time_ns);
        span.second = std::max(span.second, began(op));
      }
    }
    return span;
  };
  return any(ops, [&](const Operation& response) {
    if (!is_fetch(response) || response.type != Type::ok) return false;
    if (overtaken_again(ops, response, began(response))) return true;
    return any(ops, [&](const Operation& other) {
      const bool shows_offset = is_commit(other) || (is_fetch(other) && other.type == Type::ok);
      if (!shows_offset || other.where != response.where || other.offset == response.offset || other.offset < 0)
        return false;
      const auto [own_from, own_to] = zone(response);
      const auto [other_from, other_to] = zone(other);
      return own_from < other_to && other_from < own_to;
    });
  });
}

bool never_committed(const Finding& finding, const Journal& /*journal*/) { return finding.other_offset < 0; }

void explain_committed_offset_regression(Story& explanation, const Finding& finding) {
  if (finding.other_offset < 0)
    explanation.title() = fmt::format("offset {} of {} was returned as committed, but no client committed it",
                                      number_text(finding.offset), explanation.where());
  else
    explanation.title() =
        fmt::format("the committed offset of {} was returned as {} after it had been {}", explanation.where(),
                    number_text(finding.offset), number_text(finding.other_offset));
  explanation.course();
}

}  // namespace

constexpr PropertyKind kDoubleOwnership{.name = "double-ownership",
                                        .title = "no two members commit for one partition in the same generation",
                                        .says =
                                            "Within one generation, the coordinator accepts offset commits for a "
                                            "partition from only one member of the group.",
                                        .broken = "two members committed for one partition in the same generation",
                                        .area = &kGroupsArea,
                                        .needs = &Journal::has_members,
                                        .rules = "coordinated",
                                        .check = check_ownership,
                                        .breaks = two_owners,
                                        .explain = explain_double_ownership,
                                        .unchecked = coverage::concurrent_members,
                                        .secondary = true};

constexpr PropertyKind kFencedCommit{.name = "fenced-commit",
                                     .title = "no commit is accepted from a fenced member",
                                     .says =
                                         "The coordinator rejects offset commits from an older generation once a newer "
                                         "one has committed, and from a static member that was replaced.",
                                     .broken = "a commit from a fenced member was accepted",
                                     .area = &kGroupsArea,
                                     .needs = &Journal::has_members,
                                     .rules = "coordinated",
                                     .check = check_ownership,
                                     .breaks = shows_fenced_commit,
                                     .explain = explain_fenced_commit,
                                     .unchecked = coverage::stale_commits,
                                     .secondary = true};

constexpr PropertyKind kCommittedOffsetRegression{
    .name = "committed-offset-regression",
    .title = "a committed offset is never lost or replaced by an older one",
    .says = "An offset fetch returns the offset that the group committed last, even after the coordinator changes.",
    .broken = "a committed offset regressed",
    .area = &kGroupsArea,
    .needs = &Journal::has_groups,
    .rules = "coordinated",
    .check = check_offsets,
    .breaks = regressed,
    .without_witness = never_committed,
    .explain = explain_committed_offset_regression,
    .unchecked = coverage::authoritative_offsets};

}  // namespace ordeal::checker
