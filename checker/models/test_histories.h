// Helpers for the tests of the models: histories from text, corrupted results, and linearizability by brute force.
#pragma once

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <sstream>

#include "checker/linear/judge.h"
#include "checker/models/findings.h"
#include "checker/models/generate.h"

namespace ordeal::models::test {

using cycles::Ruling;
using formats::History;

inline std::string text_of(const History& history) {
  std::ostringstream out;
  formats::write(history, formats::Format::edn, out);
  return out.str();
}

// Each line is "process type function value", without colons before the type and the function.
inline History parsed(std::initializer_list<std::string_view> lines) {
  std::string edn;
  for (const std::string_view line : lines) {
    std::istringstream in{std::string(line)};
    std::string process, type, function, value;
    std::getline(in >> process >> type >> function, value);
    edn += fmt::format("{{:process {} :type :{} :f :{} :value {}}}\n", process, type, function, value);
  }
  auto history = formats::read("h", edn, formats::Format::edn);
  REQUIRE_MESSAGE(history, history.error().text);
  return std::move(*history);
}

inline cycles::Report report_of(Check check, const History& history, const Options& options = {}) {
  auto checked = check(history, options);
  REQUIRE_MESSAGE(checked, checked.error().text);
  return std::move(checked->report);
}

// Returns the names of the forbidden anomalies, or "pass" or "unknown".
inline std::string verdict_of(Check check, const History& history, const Options& options = {}) {
  const cycles::Report report = report_of(check, history, options);
  if (report.ruling != Ruling::violated) return report.ruling == Ruling::holds ? "pass" : "unknown";
  std::string names;
  for (const cycles::Anomaly& anomaly : report.anomalies)
    if (!anomaly.allowed) names += (names.empty() ? "" : " ") + anomaly.name;
  return names;
}

// Compares verdicts with an oracle's, and requires that each verdict was frequent.
class Comparison {
 public:
  void add(const History& history, const cycles::Report& report, bool valid) {
    const bool untested = report.sentence.ends_with("nothing was tested");
    if (report.ruling != (!valid ? Ruling::violated : untested ? Ruling::unknown : Ruling::holds))
      FAIL(report.sentence, "\n", text_of(history));
    add(report.ruling);
  }
  void add(Ruling ruling) { ++counts_[ruling]; }
  void require_variety(int least) {
    CHECK(counts_[Ruling::holds] >= least);
    CHECK(counts_[Ruling::violated] >= least);
  }

 private:
  std::map<Ruling, int> counts_;
};

// Tries every order of the operations. `step(state, operation)` applies one, and returns whether its result fits.
template <class State, class Step>
bool has_order(const History& history, bool real_time, const State& state, const Step& step, std::uint32_t done = 0) {
  const auto& operations = history.operations;
  std::uint64_t first_end = kNever;
  for (std::size_t i = 0; i < operations.size(); ++i)
    if ((done >> i & 1) == 0 && operations[i].outcome == Outcome::ok)
      first_end = std::min(first_end, operations[i].ret);
  if (first_end == kNever) return true;
  for (std::size_t i = 0; i < operations.size(); ++i) {
    if ((done >> i & 1) != 0 || operations[i].outcome == Outcome::fail) continue;
    if (real_time && operations[i].invoke > first_end) continue;
    if (State next = state; step(next, operations[i]) && has_order(history, real_time, next, step, done | 1U << i))
      return true;
  }
  return false;
}

using Registers = std::map<std::int64_t, Value>;
inline bool run_transaction(Registers& registers, const Operation& operation) {
  for (const Value& micro : *operation.result.items()) {
    const auto& parts = *micro.items();
    Value& stored = registers[*parts[1].number()];
    if (parts[0].is_named("w")) stored = parts[2];
    if (operation.outcome == Outcome::ok && !(stored == parts[2])) return false;
  }
  return true;
}

// Lets about one read in `odds` return nil or any value that is written to its key.
inline void corrupt_reads(History& history, Random& random, std::uint64_t odds) {
  std::map<std::int64_t, std::vector<Value>> written;
  for (const Operation& operation : history.operations)
    for (const Value& micro : *operation.argument.items())
      if (const auto& parts = *micro.items(); parts[0].is_named("w")) written[*parts[1].number()].push_back(parts[2]);
  for (Operation& operation : history.operations)
    for (Value& micro : *operation.result.items()) {
      auto& parts = *micro.items();
      if (operation.outcome != Outcome::ok || parts[0].is_named("w") || !random.chance(1, odds)) continue;
      const auto& values = written[*parts[1].number()];
      const std::uint64_t pick = random.below(values.size() + 1);
      parts[2] = pick < values.size() ? values[pick] : Value{};
    }
}

inline History small(std::string_view model, Random& random, std::uint32_t most, std::uint32_t keys = 2) {
  return generate({model, static_cast<std::uint32_t>(3 + random.below(most - 2)),
                   static_cast<std::uint32_t>(1 + random.below(4)), keys, 100, 3},
                  random);
}

// Returns the successful operations of that function.
inline std::vector<Operation*> successful(History& history, std::string_view function) {
  std::vector<Operation*> out;
  for (Operation& operation : history.operations)
    if (operation.outcome == Outcome::ok && operation.function == function) out.push_back(&operation);
  return out;
}

}  // namespace ordeal::models::test
