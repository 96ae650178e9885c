// committed-offset-regression: a committed offset was forgotten, overtaken by an older one, or committed by nobody.
//
// Known is that a write took effect: it was acknowledged, or somebody was told its value. Who asks after that must not
// be told a value all of whose writes had ended before that write began. That is judged for every answer. Where all
// written values differ the answers and writes of one value form a zone as well, from its earliest end to its latest
// beginning: two such zones never overlap, and no value's whole life lies within another's zone. That finds answers
// which go to and fro between concurrent writes. A deposed coordinator may answer from the past: within times in which
// there may have been one, an answer proves nothing against itself (stale, allowed) unless its epoch is not older than
// that of the answer it contradicts, or it is stable and contradicts what was known before that coordinator was deposed.
// What it says was committed once all the same. The auditor's answers come after
// everything has settled.
//
// Kafka goes by the order of records. So nobody is told of an offset that a transaction had staged once he can know of
// one that was asked for after that (KAFKA-5247).
//
// A client that got no answer asks again by itself, so that one commit may take effect twice, with somebody else's in
// between. Where a fault may have made it do so, only the end of a commit bounds its last effect, and no answer does.
#include <algorithm>

#include "checker/properties/checks/register.h"

namespace ordeal::checker {
namespace {

struct Known {  // by `at_ns` a write that began at `since_ns` or later had taken effect
  std::uint64_t at_ns = 0, since_ns = 0;
  std::int64_t offset = -1;
  LeaderEpoch epoch = kNoEpoch;
  bool only_stable = false;
  const Write* write = nullptr;
  const OffsetAnswer* answer = nullptr;
};

struct ValueLife {  // of one committed value
  std::uint64_t first_invoke = kForever, last_end = 0;
  std::uint64_t zone_from = kForever, zone_to = 0;  // earliest end, latest beginning, of writes and trusted answers
  std::uint64_t staged_by = 0;                          // all its writes were recorded by then, to count later
  std::uint32_t writes = 0, readers = 0;
  bool repeated = false;  // its request may have been made again
  const Write* write = nullptr;
};

class Checker {
 public:
  Checker(Scope& scope, std::uint32_t group, std::uint16_t object, const Register& reg)
      : scope_(scope),
        object_(object),
        register_(reg),
        doubts_(scope.evidence.coordinator_doubt(scope.journal.groups[group], scope.settings.offsets_partitions)) {}

  void run() {
    if (register_.answers.empty()) return;
    for (const Write& write : register_.writes) {
      ValueLife& life = lives_[write.offset];
      life.first_invoke = std::min(life.first_invoke, write.invoke_ns);
      life.last_end = std::max(life.last_end, write.end_ns);
      if (write.certain) life.zone_from = std::min(life.zone_from, write.end_ns);
      life.zone_to = std::max(life.zone_to, write.invoke_ns);
      const bool staged = write.commit->txn != kNone && write.commit->state == Sent::ok;
      life.staged_by = std::max(life.staged_by, staged ? write.commit->end_ns : kForever);
      life.write = &write;
      life.repeated |= write.commit->txn == kNone && may_have_retried(scope_, *write.commit);
      ++life.writes;
    }
    sweep();
    if (!told_) zones();
  }

 private:
  bool trusted(const OffsetAnswer& answer) const {
    return answer.final || std::ranges::none_of(doubts_, [&](const Evidence::Span& doubt) {
             return doubt.from_ns <= answer.end_ns && answer.invoke_ns <= doubt.to_ns;
           });
  }

  // Whichever coordinator answered knew everything that was acknowledged before the time returned.
  std::uint64_t current_until(const OffsetAnswer& answer) const {
    std::uint64_t until = answer.stable ? answer.invoke_ns : 0;
    for (const Evidence::Span& doubt : doubts_)
      if (doubt.from_ns <= answer.end_ns && answer.invoke_ns <= doubt.to_ns)
        until = std::min(until, doubt.current_until_ns);
    return until;
  }

  void sweep() {
    std::vector<Known> facts;
    for (const Write& write : register_.writes)
      if (write.certain)
        facts.push_back({write.end_ns, write.invoke_ns, write.offset, kNoEpoch, write.only_stable, &write, nullptr});
    std::vector<const OffsetAnswer*> answers = register_.answers;
    for (const OffsetAnswer* answer : answers) {
      const auto life = lives_.find(answer->committed);
      if (life != lives_.end() && answer->committed >= 0)
        facts.push_back({answer->end_ns, life->second.first_invoke, answer->committed, answer->epoch, false,
                         life->second.write, answer});
    }
    std::ranges::sort(facts, {}, &Known::at_ns);
    std::ranges::sort(answers, {}, &OffsetAnswer::invoke_ns);
    const Known* plain = nullptr;  // the fact whose write began last, for all
    const Known* all = nullptr;    // ... and for those who ask for stable offsets
    std::map<LeaderEpoch, const Known*> by_epoch;
    std::vector<const Known*> all_after{nullptr};  // `all` after the first n facts
    auto next = facts.begin();
    for (const OffsetAnswer* answer : answers) {
      for (; next != facts.end() && next->at_ns < answer->invoke_ns; ++next) {
        const auto later = [&](const Known* known) { return known == nullptr || next->since_ns > known->since_ns; };
        if (later(all)) all = &*next;
        all_after.push_back(all);
        if (!next->only_stable && later(plain)) plain = &*next;
        if (next->epoch != kNoEpoch && later(by_epoch[next->epoch])) by_epoch[next->epoch] = &*next;
      }
      const auto undisputed = std::ranges::lower_bound(facts.begin(), next, current_until(*answer), {}, &Known::at_ns);
      const Known* old = all_after[static_cast<std::size_t>(undisputed - facts.begin())];
      if (trusted(*answer) || old != nullptr || answer->epoch != kNoEpoch)
        scope_.findings.looked(&kCommittedOffsetRegression);
      judge(*answer, answer->stable ? all : plain, old, by_epoch);
    }
  }

  // `old` is the latest fact that even a deposed coordinator had to know.
  void judge(const OffsetAnswer& answer, const Known* fact, const Known* old,
             const std::map<LeaderEpoch, const Known*>& by_epoch) {
    const auto life = lives_.find(answer.committed);
    const bool none = answer.committed < 0;
    if (!none && (life == lives_.end() || life->second.first_invoke > answer.end_ns)) {
      if (register_.complete) tell(answer, nullptr, Symptom::plain);
      return;
    }
    const std::uint64_t until = none ? 0 : life->second.last_end;
    const auto contradicts = [&](const Known* known) {
      if (known == nullptr || known->offset == answer.committed) return false;
      const bool overtaken = !none && known->answer == nullptr && known->write->commit->invoke_ns > life->second.staged_by;
      return none || known->since_ns > until || overtaken;
    };
    if (!contradicts(fact)) return;
    Symptom symptom = trusted(answer) ? Symptom::plain : Symptom::outdated;
    if (symptom == Symptom::outdated && contradicts(old)) {
      symptom = Symptom::plain;
      fact = old;
    }
    for (const auto& [epoch, known] : by_epoch)
      if (answer.epoch != kNoEpoch && epoch <= answer.epoch && contradicts(known)) {
        symptom = Symptom::plain;
        fact = known;
      }
    tell(answer, fact, symptom);
  }

  void tell(const OffsetAnswer& answer, const Known* fact, Symptom symptom) {
    told_ = true;
    Finding finding{&kCommittedOffsetRegression, symptom, object_, answer.committed,
                    fact == nullptr ? -1 : fact->offset};
    finding.proof = {answer.invoke, answer.ok};
    finding.answer = &answer;
    if (fact != nullptr) {
      add_write(finding, fact->write);
      finding.refs[0] = lives_.at(fact->offset).writes == 1 || fact->answer == nullptr ? fact->write->commit->invoke : RecordRef{};
      if (fact->answer != nullptr) finding.cite({fact->answer->invoke, fact->answer->ok});
    }
    // Every write of the answered value, so that it can be seen that they were over.
    std::size_t most = 8;
    for (const Write& write : register_.writes)
      if (write.offset == answer.committed && most-- > 0) add_write(finding, &write);
    finding.from_ns = fact == nullptr ? answer.invoke_ns : fact->at_ns;
    finding.to_ns = answer.end_ns;
    scope_.findings.add(finding);
  }

  void add_write(Finding& finding, const Write* write) const {
    if (write == nullptr) return;
    const OffsetCommit* commit = write->commit;
    finding.cite({commit->invoke, commit->done});
    if (write->taken != nullptr) {
      const Session& own = scope_.journal.sessions[scope_.journal.txns[commit->txn].session];
      finding.cite({own.init_invoke, own.init_ok, write->taken->init_invoke, write->taken->init_ok});
    }
    if (commit->txn == kNone) return;
    const Txn& txn = scope_.journal.txns[commit->txn];
    finding.cite({txn.commit, txn.end});
  }

  void zones() {
    for (const auto& [offset, life] : lives_)
      if (life.writes > 1) return;  // nobody knows which write an answer saw
    ValueLife none;
    none.zone_from = 0;
    none.writes = 1;
    lives_[-1] = none;
    for (const OffsetAnswer* answer : register_.answers) {
      const auto life = lives_.find(answer->committed);
      if (life == lives_.end()) return;  // of a writer whose file is not whole
      if (!answer->stable || !trusted(*answer)) continue;
      ValueLife& of = life->second;
      ++of.readers;
      if (!of.repeated) of.zone_from = std::min(of.zone_from, answer->end_ns);
      of.zone_to = std::max(of.zone_to, answer->invoke_ns);
    }
    for (auto& [offset, life] : lives_)  // what was read took effect, and by its end
      if (life.readers > 0) life.zone_from = std::min(life.zone_from, life.last_end);
    std::vector<std::pair<std::int64_t, const ValueLife*>> forward, backward;
    for (const auto& [offset, life] : lives_) {
      if (life.zone_from == kForever) continue;  // perhaps it never took effect
      (life.zone_from < life.zone_to ? forward : backward).emplace_back(offset, &life);
    }
    std::ranges::sort(forward, {}, [](const auto& zone) { return zone.second->zone_from; });
    for (std::size_t i = 1; i < forward.size(); ++i)
      if (forward[i].second->zone_from < forward[i - 1].second->zone_to) return clash(forward[i - 1], forward[i]);
    for (const auto& zone : backward) {
      const auto after = std::ranges::lower_bound(forward, zone.second->zone_to, {},
                                                  [](const auto& f) { return f.second->zone_from; });
      if (after == forward.begin()) continue;
      const auto& before = *std::prev(after);
      if (before.second->zone_from < zone.second->zone_to && zone.second->zone_from < before.second->zone_to)
        return clash(before, zone);
    }
  }

  void clash(const std::pair<std::int64_t, const ValueLife*>& outer, const std::pair<std::int64_t, const ValueLife*>& inner) {
    Finding finding{&kCommittedOffsetRegression, Symptom::plain, object_, outer.first, inner.first};
    std::size_t most = 24;
    for (const auto& each : {outer, inner}) {
      add_write(finding, each.second->write);
      for (const OffsetAnswer* answer : register_.answers)
        if (answer->committed == each.first && answer->stable && trusted(*answer) &&
            (answer->end_ns == each.second->zone_from || answer->invoke_ns == each.second->zone_to) && most-- > 0)
          finding.cite({answer->invoke, answer->ok});
    }
    finding.from_ns = outer.second->zone_from;
    finding.to_ns = outer.second->zone_to;
    scope_.findings.add(finding);
  }

  Scope& scope_;
  std::uint16_t object_;
  const Register& register_;
  const std::vector<Evidence::Span> doubts_;
  std::map<std::int64_t, ValueLife> lives_;
  bool told_ = false;
};

}  // namespace

void check_offsets(Scope& scope) {
  for (const auto& [key, reg] : registers_of(scope)) Checker(scope, key.first, key.second, reg).run();
}

}  // namespace ordeal::checker
