// Who may speak for a group, proved by what its coordinator accepted; what a member believes proves nothing.
//
// double-ownership: commits for one partition, of one generation, accepted from two members. A static member keeps its
// name when it comes back with another member id.
// fenced-commit: a commit of a generation accepted although one of a later generation had been acknowledged before it
// was asked for. Generations only rise. Or accepted from a static member
// that another one with its name had replaced: ids are never given twice, so whoever was served before its successor
// and again after it was the one that is gone.
// In a consumer group (KIP-848) each member has its own epoch, and some are behind. But a partition changes hands only into a
// later epoch, so the first rule holds, and the second for each partition between different members. The third does not: a
// member that was replaced may join again under its id.
// Commits without a generation (nobody's, or of a client that does not tell) prove nothing.
#include <algorithm>
#include <map>
#include <tuple>

#include "checker/properties/checks/checks_groups.h"

namespace ordeal::checker {
namespace {

const std::string& name_of(const history::Membership& who) { return who.instance.empty() ? who.member : who.instance; }

bool precedes_assignment(const Journal& journal, const OffsetCommit& commit) {
  const auto assigned = journal.first_assigned_ns.find({commit.group, commit.who->generation});
  return !journal.consumer_groups.contains(commit.group) &&
         (assigned == journal.first_assigned_ns.end() || assigned->second > commit.end_ns);
}

// A commit that left no offset is weaker evidence than a later one, because its group may have been deleted since.
bool is_weak(const Journal& journal, const OffsetCommit& commit) {
  return commit.txn != kNone && journal.txns[commit.txn].ended != Ended::committed;
}

// Returns whether an allowance matched. Later commits are then compared with the second one.
bool add(Scope& scope, Prop prop, const OffsetCommit& first, const OffsetCommit& second,
         const OffsetCommit* before = nullptr) {
  Finding finding{prop, Symptom::plain, second.object, second.offset, first.offset};
  finding.proof = {first.invoke, first.done, second.invoke, second.done};
  if (before != nullptr) finding.cite({before->invoke, before->done});
  finding.from_ns = std::min(first.invoke_ns, second.invoke_ns);
  finding.to_ns = std::max(first.end_ns, second.end_ns);
  finding.commit = &second;
  if (precedes_assignment(scope.journal, first)) finding.symptom = Symptom::unassigned;
  return scope.findings.add(finding) != nullptr;
}

void owners(Scope& scope, const std::vector<const OffsetCommit*>& accepted) {
  struct Owner {
    const OffsetCommit* commit = nullptr;
    bool told = false;
  };
  std::map<std::tuple<std::uint32_t, std::uint16_t, std::int32_t>, Owner> owners;
  for (const OffsetCommit* commit : accepted) {
    scope.findings.looked(&kDoubleOwnership);
    Owner& owner = owners[{commit->group, commit->object, commit->who->generation}];
    if (owner.commit == nullptr) owner.commit = commit;
    const bool same = name_of(*owner.commit->who) == name_of(*commit->who);
    if (same && is_weak(scope.journal, *owner.commit)) owner.commit = commit;
    if (owner.told || same) continue;
    owner.told = !add(scope, &kDoubleOwnership, *owner.commit, *commit);
    owner.commit = commit;
  }
}

// In the order of their requests, with the highest generation acknowledged before each.
void fenced(Scope& scope, const std::vector<const OffsetCommit*>& accepted) {
  constexpr int kAllPartitions = -1;
  std::map<std::pair<std::uint32_t, int>, std::vector<const OffsetCommit*>> of_group;
  for (const OffsetCommit* commit : accepted) {
    const bool own_epochs = scope.journal.consumer_groups.contains(commit->group);
    of_group[{commit->group, own_epochs ? commit->object : kAllPartitions}].push_back(commit);
  }
  for (auto& [of, commits] : of_group) {
    std::vector<const OffsetCommit*> by_end = commits;
    std::ranges::sort(by_end, {}, &OffsetCommit::end_ns);
    std::ranges::sort(commits, {}, &OffsetCommit::invoke_ns);
    const OffsetCommit* newest = nullptr;
    auto done = by_end.begin();
    for (const OffsetCommit* commit : commits) {
      for (; done != by_end.end() && (*done)->end_ns < commit->invoke_ns; ++done)
        if (newest == nullptr || (*done)->who->generation > newest->who->generation ||
            ((*done)->who->generation == newest->who->generation && is_weak(scope.journal, *newest)))
          newest = *done;
      scope.findings.looked(&kFencedCommit);
      if (newest == nullptr || (of.second != kAllPartitions && newest->who->member == commit->who->member)) continue;
      if (commit->who->generation >= newest->who->generation) continue;
      if (add(scope, &kFencedCommit, *newest, *commit)) newest = nullptr;
    }
  }
}

// What was accepted under one member id of a static member: what was answered first, what was asked for last.
struct MemberLife {
  const OffsetCommit* first = nullptr;
  const OffsetCommit* last = nullptr;
};

void replaced(Scope& scope, const std::vector<const OffsetCommit*>& accepted) {
  std::map<std::pair<std::uint32_t, std::string>, std::vector<const OffsetCommit*>> of_name;
  for (const OffsetCommit* commit : accepted)
    if (!commit->who->instance.empty() && !scope.journal.consumer_groups.contains(commit->group))
      of_name[{commit->group, commit->who->instance}].push_back(commit);
  for (auto& [name, commits] : of_name) {
    std::vector<const OffsetCommit*> by_end = commits;
    std::ranges::sort(by_end, {}, &OffsetCommit::end_ns);
    std::map<std::string, MemberLife> lives;
    auto done = by_end.begin();
    for (const OffsetCommit* commit : commits) {  // in the order of their requests
      for (; done != by_end.end() && (*done)->end_ns < commit->invoke_ns; ++done) {
        MemberLife& life = lives[(*done)->who->member];
        if (life.first == nullptr) life.first = *done;
        if (life.last == nullptr || (*done)->invoke_ns > life.last->invoke_ns) life.last = *done;
      }
      const auto own = lives.find(commit->who->member);
      if (own == lives.end()) continue;
      const auto successor = std::ranges::find_if(lives, [&](const auto& other) {
        return other.first != own->first && other.second.last->invoke_ns > own->second.first->end_ns;
      });
      if (successor != lives.end() && !add(scope, &kFencedCommit, *successor->second.last, *commit, own->second.first)) break;
    }
  }
}

}  // namespace

void check_ownership(Scope& scope) {
  std::vector<const OffsetCommit*> accepted;
  for (const OffsetCommit& commit : scope.journal.commits) {
    const bool as_member = commit.who != nullptr && commit.who->generation >= 0 && !name_of(*commit.who).empty();
    if (commit.state == Sent::ok && commit.group != kNone && as_member) accepted.push_back(&commit);
  }
  std::ranges::sort(accepted, {}, [](const OffsetCommit* c) { return std::pair(c->invoke_ns, c->end_ns); });
  owners(scope, accepted);
  replaced(scope, accepted);
  fenced(scope, accepted);
}

}  // namespace ordeal::checker
