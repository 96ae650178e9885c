// Committed offsets against brute force: random histories of a handful of commits and answers, for each of which every
// order is tried. And transactions against their definitions: random small logs, each property counted once more by
// trying all pairs of records.
#include <doctest/doctest.h>

#include <algorithm>
#include <bit>
#include <set>

#include "broker/base/random.h"
#include "checker/properties/test_txn.h"

using namespace ordeal;
using namespace ordeal::checker;
using namespace ordeal::checker::testing;

namespace {

struct Op {
  bool write = false;
  Offset offset = -1;
  std::int64_t from = 0, to = 0;  // to 0: no answer
  Type type = Type::ok;
};

// Whether some order of the operations, each within its time, explains every answer. Unanswered and refused commits may
// have happened or not; unanswered ones any time after they were asked for.
bool explained(const std::vector<Op>& ops, std::uint32_t done, Offset value) {
  const auto open = [&](std::size_t i) { return (done & (1U << i)) == 0; };
  const auto must = [&](std::size_t i) { return !ops[i].write || ops[i].type == Type::ok; };
  const auto end = [&](std::size_t i) { return ops[i].type == Type::info ? INT64_MAX : ops[i].to; };
  std::int64_t earliest_end = INT64_MAX;
  bool all = true;
  for (std::size_t i = 0; i < ops.size(); ++i)
    if (open(i) && must(i)) earliest_end = std::min(earliest_end, end(i)), all = false;
  if (all) return true;
  for (std::size_t i = 0; i < ops.size(); ++i) {
    if (!open(i) || ops[i].from > earliest_end) continue;
    const std::uint32_t next = done | (1U << i);
    if (ops[i].write) {
      // One that did not have to happen and whose time is over can only have happened before what ended meanwhile.
      if (explained(ops, next, ops[i].offset)) return true;
      if (!must(i) && explained(ops, next, value)) return true;
    } else if (ops[i].offset == value && explained(ops, next, value)) {
      return true;
    }
  }
  return false;
}

std::vector<Op> draw_operations(Random& random) {
  std::vector<Op> ops;
  const std::uint64_t writes = 1 + random.below(4);
  const std::uint64_t reads = 1 + random.below(4);
  for (std::uint64_t i = 0; i < writes + reads; ++i) {
    Op op;
    op.write = i < writes;
    op.offset = op.write ? static_cast<Offset>(i) : static_cast<Offset>(random.below(writes + 1)) - 1;
    op.from = static_cast<std::int64_t>(1 + random.below(20)) * 10;
    op.to = op.from + static_cast<std::int64_t>(random.below(8)) * 10 + 5;
    if (op.write && random.chance(1, 5)) op.type = Type::info;
    ops.push_back(op);
  }
  // A value is not answered before it was asked to be written: nobody-committed findings are another matter.
  for (Op& op : ops)
    if (!op.write && op.offset >= 0 && ops[static_cast<std::size_t>(op.offset)].from > op.to) op.offset = -1;
  return ops;
}

history::History record(const std::vector<Op>& ops) {
  TxnScript s;
  s.send(0, 0);
  struct Event {
    std::int64_t t;
    bool ends;
    std::size_t op;
  };
  std::vector<Event> events;
  for (std::size_t i = 0; i < ops.size(); ++i) {
    events.push_back({ops[i].from, false, i});
    events.push_back({ops[i].to, true, i});
  }
  std::ranges::sort(events, {}, [](const Event& e) { return std::tuple(e.t, e.ends, e.op); });
  for (const Event& e : events) {
    const Op& op = ops[e.op];
    const Instant at(Duration(e.t + 10'000'000));
    const auto process = static_cast<std::uint16_t>(10 + e.op);
    if (op.write && !e.ends)
      s.recorder().offset_commit_invoke(at, process, 0, op.offset, {"g", "", "", -1});
    else if (op.write)
      s.recorder().offset_commit_done(at, process, 0, op.offset, op.type, op.type == Type::ok ? nullptr : &kTimeout);
    else if (!e.ends)
      s.recorder().offset_fetch_invoke(at, process, 0, {"g", "", "", -1}, true);
    else
      s.recorder().offset_fetch_ok(at, process, 0, op.offset);
  }
  s.later(60).audit({{0, 0}}, 1);
  return s.history();
}

bool judges_disagreed(const Verdict& verdict) {
  return std::ranges::any_of(
      verdict.reasons, [](const std::string& reason) { return reason.find("cross-check") != std::string::npos; });
}

}  // namespace

TEST_CASE("committed offsets: the verdict is that of trying every order") {
  Random random(20261120);
  std::size_t broken = 0;
  constexpr int kRounds = 6000;
  for (int round = 0; round < kRounds; ++round) {
    const std::vector<Op> ops = draw_operations(random);
    const bool fine = explained(ops, 0, -1);
    const auto verdict = check(record(ops), eos());
    REQUIRE(verdict);
    CAPTURE(round);
    REQUIRE_FALSE(judges_disagreed(*verdict));
    REQUIRE((status(*verdict, "committed-offset-regression") == Standing::violated) == !fine);
    broken += fine ? 0 : 1;
  }
  CHECK(broken > kRounds / 20);
  CHECK(broken < kRounds * 19 / 20);
}

namespace {

// A log of one partition as batches of one record; -1: a marker.
struct Entry {
  std::int64_t value = -1;
  bool commit = false;
  ProducerId producer = 0;
};
struct SmallLog {
  std::vector<std::vector<Entry>> partitions;           // by object
  std::map<std::uint64_t, std::int64_t> txn_of;         // value -> transaction
  std::map<std::int64_t, std::pair<bool, Type>> ended;  // transaction -> commit asked, outcome
};

SmallLog draw_log(Random& random) {
  SmallLog log;
  log.partitions.resize(2);
  const std::uint64_t txns = 1 + random.below(3);
  for (std::uint64_t t = 0; t < txns; ++t) {
    constexpr std::array kTypes{Type::ok, Type::ok, Type::info};
    log.ended[static_cast<std::int64_t>(t)] = {random.chance(3, 4), kTypes[random.below(3)]};
  }
  std::uint64_t value = 0;
  for (auto& partition : log.partitions)
    for (std::uint64_t i = 1 + random.below(5); i > 0; --i) {
      Entry entry;
      entry.producer = static_cast<ProducerId>(random.below(2));
      entry.commit = random.chance(2, 3);
      if (random.chance(3, 5)) {
        entry.value = static_cast<std::int64_t>(value++);
        log.txn_of[static_cast<std::uint64_t>(entry.value)] = static_cast<std::int64_t>(random.below(txns));
      }
      partition.push_back(entry);
    }
  return log;
}

enum class End : std::uint8_t { open, committed, aborted };
End end_of(const std::vector<Entry>& partition, std::size_t at) {
  for (std::size_t i = at + 1; i < partition.size(); ++i)
    if (partition[i].value < 0 && partition[i].producer == partition[at].producer)
      return partition[i].commit ? End::committed : End::aborted;
  return End::open;
}

// Every transaction is a process of its own, so no session has two and nothing is excused.
Verdict judge_log(const SmallLog& log) {
  TxnScript s(2);
  for (const auto& [txn, ended] : log.ended) s.begin(txn, static_cast<std::uint16_t>(txn + 1));
  for (std::uint16_t object = 0; object < 2; ++object)
    for (std::size_t at = 0; at < log.partitions[object].size(); ++at)
      if (const std::int64_t value = log.partitions[object][at].value; value >= 0) {
        const std::int64_t txn = log.txn_of.at(static_cast<std::uint64_t>(value));
        s.put(static_cast<std::uint64_t>(value), static_cast<Offset>(at), object, txn,
              static_cast<std::uint16_t>(txn + 1));
      }
  for (const auto& [txn, ended] : log.ended)
    s.finish(txn, ended.first, ended.second, static_cast<std::uint16_t>(txn + 1));
  s.later(60);
  for (std::uint16_t object = 0; object < 2; ++object) {
    std::vector<std::pair<Offset, std::uint64_t>> records;
    for (std::size_t at = 0; at < log.partitions[object].size(); ++at) {
      const Entry& entry = log.partitions[object][at];
      const auto offset = static_cast<Offset>(at);
      if (entry.value < 0) {
        s.marker(entry.commit, offset, object, 0, entry.producer);
        continue;
      }
      records.emplace_back(offset, entry.value);
      s.data(offset, offset, object, 0, entry.producer);
    }
    s.audit(records, static_cast<Offset>(log.partitions[object].size()), true, object);
  }
  return s.judge(eos());
}

}  // namespace

TEST_CASE("transactions: torn, lost, fused and hanging equal their definitions on random small logs") {
  Random random(41);
  std::map<std::string, int> met;
  for (int round = 0; round < 4000; ++round) {
    const SmallLog log = draw_log(random);
    std::map<std::int64_t, std::set<End>> ends;  // by transaction
    bool hanging = false, shared = false;
    for (const auto& partition : log.partitions)
      for (std::size_t at = 0; at < partition.size(); ++at) {
        if (partition[at].value < 0) continue;
        const std::int64_t txn = log.txn_of.at(static_cast<std::uint64_t>(partition[at].value));
        const End end = end_of(partition, at);
        ends[txn].insert(end);
        hanging |= end == End::open;
        for (std::size_t other = at + 1; other < partition.size(); ++other) {
          if (partition[other].producer != partition[at].producer) continue;
          if (partition[other].value < 0) break;
          shared |= log.txn_of.at(static_cast<std::uint64_t>(partition[other].value)) != txn;
        }
      }
    bool torn = false, lost = false, raised = false;
    for (const auto& [txn, of] : ends) {
      const auto [commit, outcome] = log.ended.at(txn);
      const bool aborted = !commit && outcome == Type::ok;
      if (of.contains(End::committed)) {
        torn |= !aborted && of.size() > 1;
        raised |= aborted || (!commit && outcome == Type::info);  // never asked to commit
      } else {
        lost |= commit && outcome == Type::ok;
      }
    }
    CAPTURE(round);
    const Verdict verdict = judge_log(log);
    REQUIRE_FALSE(judges_disagreed(verdict));
    REQUIRE((status(verdict, "torn-transaction") == Standing::violated) == torn);
    REQUIRE((status(verdict, "lost-commit") == Standing::violated) == lost);
    REQUIRE((status(verdict, "fused-transactions") == Standing::violated) == (raised || shared));
    REQUIRE((status(verdict, "hanging-transaction") == Standing::violated) == hanging);
    met["torn"] += torn, met["lost"] += lost, met["fused"] += raised || shared, met["hanging"] += hanging;
    met["clean"] += !torn && !lost && !raised && !shared && !hanging;
  }
  for (const auto& [name, times] : met) {
    CAPTURE(name);
    CHECK(times > 100);
  }
}
