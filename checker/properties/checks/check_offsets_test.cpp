// Tests offsets that a transaction stages concurrently with other commits: log order decides (KAFKA-5247).
#include <doctest/doctest.h>

#include "checker/properties/test_txn.h"

using namespace ordeal;
using namespace ordeal::checker;
using namespace ordeal::checker::testing;

namespace {

Membership no_member() { return {"g", "", "", -1}; }

Standing checked_status(TxnScript& s, Offset in_the_end) {
  s.later(60).audit({{0, 0}}, 1);
  s.committed_in_the_end(in_the_end);
  const Verdict verdict = s.judge(eos());
  for (const std::string& reason : verdict.reasons) CHECK(reason.find("cross-check") == std::string::npos);
  return status(verdict, "committed-offset-regression");
}

TxnScript begun() {
  TxnScript s;
  s.send(0, 0);
  s.commit(2, no_member(), 3).init(1).begin(0);
  return s;
}

}  // namespace

TEST_CASE("a plain commit that follows a staged one persists, and the staged one never takes effect") {
  const auto ends_at = [](Offset offset) {
    TxnScript s = begun();
    s.commit(4, no_member(), 1, 0).commit(7, no_member(), 3).finish(0);
    return checked_status(s, offset);
  };
  CHECK(ends_at(7) == Standing::held);
  CHECK(ends_at(4) == Standing::violated);
  CHECK(ends_at(2) == Standing::violated);
}

TEST_CASE("a plain commit before one that is staged is replaced by it") {
  const auto ends_at = [](Offset offset) {
    TxnScript s = begun();
    s.commit(7, no_member(), 3).commit(4, no_member(), 1, 0).finish(0);
    return checked_status(s, offset);
  };
  CHECK(ends_at(4) == Standing::held);
  CHECK(ends_at(7) == Standing::violated);
}

TEST_CASE("a plain commit concurrent with the staging allows either result, but not one after the other") {
  const auto ends_at = [](Offset seen, Offset offset) {
    TxnScript s = begun();
    s.commit(7, no_member(), 3, -1, Type::invoke).commit(4, no_member(), 1, 0);
    s.recorder().offset_commit_done(s.now(), 3, 0, 7, Type::ok);
    s.finish(0).fetch(seen);
    return checked_status(s, offset);
  };
  CHECK(ends_at(4, 4) == Standing::held);
  CHECK(ends_at(7, 7) == Standing::held);
  CHECK(ends_at(4, 7) == Standing::violated);
  CHECK(ends_at(7, 4) == Standing::violated);
}

TEST_CASE("of two transactions, the one that staged last wins, whichever ends last") {
  const auto ends_at = [](Offset offset) {
    TxnScript s = begun();
    s.init(4, "other").begin(1, 4);
    s.commit(4, no_member(), 1, 0).commit(7, no_member(), 4, 1).finish(1, true, Type::ok, 4).finish(0);
    return checked_status(s, offset);
  };
  CHECK(ends_at(7) == Standing::held);
  CHECK(ends_at(4) == Standing::violated);
}

TEST_CASE("transaction version 1: an offset of an aborted transaction may be committed with the next one") {
  struct Case {
    int version = 1;
    bool faults = true;
    Type staged = Type::info;
  };
  const auto checked_status = [](const Case& of) {
    TxnScript s = begun();
    s.later(1).commit(4, no_member(), 1, 0, of.staged).finish(0, false).begin(1).finish(1).later(60);
    s.audit({{0, 0}}, 1).committed_in_the_end(4);
    Context context = eos(of.version);
    if (of.faults) context = with_fault(context, "net.delay", 1);
    return status(s.judge(context), "committed-offset-regression");
  };
  CHECK(checked_status({}) == Standing::allowed);
  CHECK(checked_status({.version = 2}) == Standing::violated);
  CHECK(checked_status({.faults = false}) == Standing::violated);
  CHECK(checked_status({.staged = Type::ok}) == Standing::violated);  // it arrived in time, and the abort discarded it
}

TEST_CASE("a commit that was retried while a fault held requests may take effect again after newer ones") {
  const auto ends_at_the_older = [](const char* kind, std::int64_t seconds_taken, Offset last = 2) {
    TxnScript s;
    s.send(0, 0).commit(1, no_member(), 3).later(1).commit(2, no_member(), 3, -1, Type::invoke).later(seconds_taken);
    s.recorder().offset_commit_done(s.now(), 3, 0, 2, Type::ok);
    s.commit(4, no_member(), 3).later(60).audit({{0, 0}}, 1).committed_in_the_end(last);
    return status(s.judge(with_fault(eos(), kind, 5)), "committed-offset-regression");
  };
  CHECK(ends_at_the_older("net.message", 1) == Standing::allowed);
  CHECK(ends_at_the_older("net.message", 0) == Standing::violated);
  CHECK(ends_at_the_older("net.message", 1, 1) == Standing::violated);
  CHECK(ends_at_the_older("proc.kill", 1) == Standing::violated);
}
