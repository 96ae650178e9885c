#include "checker/verdict/availability.h"

#include <doctest/doctest.h>

#include "checker/properties/test_history.h"

namespace ordeal::checker {
namespace {

// Each outage as "writes t/0 5", with its length in seconds.
std::vector<std::string> outages_in(testing::Script& script) {
  const nlohmann::json measured = availability(script.history(), {});
  std::vector<std::string> found;
  for (const auto& row : measured["outages"]) {
    const std::uint64_t length_ns = row["to_ns"].get<std::uint64_t>() - row["from_ns"].get<std::uint64_t>();
    found.push_back(scalar(row["of"]) + " " + scalar(row["partition"]) + " " +
                    std::to_string(length_ns / 1'000'000'000));
  }
  return found;
}

using Outages = std::vector<std::string>;

}  // namespace

TEST_CASE("availability: a partition is unavailable while a send waits and none is acknowledged") {
  testing::Script script;
  script.send(0, 0).send(1, 0, 1).invoke(2).later(5).send(3, 1, 1).ok(2, 1);
  CHECK(outages_in(script) == Outages{"writes t/0 5"});
}

TEST_CASE("availability: start-up, idle time and one slow client are no outage") {
  testing::Script script;
  script.invoke(0).later(9).ok(0, 0).later(9).invoke(1, 0, 2);
  for (std::uint64_t value = 2; value < 600; ++value) script.send(value, static_cast<Offset>(value));
  script.ok(1, 600, 0, 2);
  CHECK(outages_in(script).empty());
}

TEST_CASE("availability: failed sends extend an outage, also to the end of the run") {
  testing::Script script;
  script.send(0, 0).invoke(1).later(2).info(1).invoke(2).later(2).failed(2).later(9).invoke(3).later(3).info(3);
  CHECK(outages_in(script) == Outages{"writes t/0 4", "writes t/0 3"});
}

TEST_CASE("availability: deliveries are missing while a record waits to be read, also if it never is") {
  testing::Script script;
  script.send(0, 0).poll({{0, 0}}).later(9).send(1, 1).later(3).poll({{1, 1}}).send(2, 2).later(2).send(3, 3);
  CHECK(outages_in(script) == Outages{"deliveries t/0 3", "deliveries t/0 2"});
}

TEST_CASE("availability: an outage belongs to the faults that it overlaps") {
  testing::Script script;
  script.send(0, 0).later(9).invoke(1).later(5).ok(1, 1).invoke(2, 1).info(2, 1);
  const auto span = [](const char* id, std::uint64_t from_s) {
    return FaultSpan{.id = id,
                     .took_hold = true,
                     .begin_ns = from_s * 1'000'000'000,
                     .heal_ns = (from_s + 1) * 1'000'000'000,
                     .converged_ns = (from_s + 3) * 1'000'000'000};
  };
  const nlohmann::json found = availability(script.history(), {span("before", 1), span("during", 10)});
  CHECK(found["faults"][0]["writes"].empty());
  CHECK(found["faults"][1]["writes"]["t/0"] == 5001);
  CHECK(found["faults"][1]["isr_full_ms"] == 2000);
  CHECK(found["unserved"] == nlohmann::json{"t/1"});
}

}  // namespace ordeal::checker
