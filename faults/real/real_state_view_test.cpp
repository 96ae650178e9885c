// Tests which report is used when real brokers disagree.
#include "faults/real/real_state_view.h"

#include <doctest/doctest.h>

namespace ordeal::nemesis {

TEST_CASE("the newest metadata of a running node is used, and reports from before a restart are ignored") {
  plan::WorldView view{.nodes = {"n1", "n2"}};
  RealStateView sight(view);
  const auto ask = [&](const char* function, const std::vector<plan::Value>& arguments) {
    return sight.ask(function, arguments)->to_string();
  };
  const plan::Value at{TopicPartition{"t", 0}};
  const plan::Value second = plan::Value::number(2);
  sight.take(R"({"t":1,"host":"n1","first":true,"changed":{"node":{"image":4},"t/0":{"leader":1,"epoch":7}}})");
  sight.take(R"({"t":1,"host":"n2","first":true,"changed":{"node":{"image":5},"t/0":{"leader":2,"epoch":0,"end":9}}})");
  sight.take(R"({"t":2,"host":"n2","fir)");
  CHECK(ask("leader", {at}) == "2");
  CHECK(ask("end", {second, at}) == "9");
  view.killed = {"n2"};
  CHECK(ask("leader", {at}) == "1");
  view.killed.clear();
  sight.started("n2", Instant(Duration(3)));
  CHECK(ask("end", {second, at}) == "-1");
  sight.take(R"({"t":4,"host":"n2","first":true,"changed":{}})");
  CHECK(ask("end", {second, at}) == "-1");
  sight.take(R"({"t":5,"host":"n1","first":false,"changed":{"t/0":null}})");
  CHECK(ask("leader", {at}) == "0");
  CHECK(ask("whole", {}) == "false");
}

TEST_CASE("a broker that has lost a dedicated controller does not decide who is fenced") {
  const plan::WorldView view{.nodes = {"n1", "n2"}, .controller = "n91"};
  RealStateView states(view);
  const auto is_fenced = [&] { return states.ask("fenced", std::array{plan::Value::number(1)})->to_string(); };
  states.take(R"({"t":1,"host":"n1","first":true,"changed":{"node":{"unfenced":[1,2]},"t/0":{"epoch":0}}})");
  states.take(R"({"t":1,"host":"n2","first":true,"changed":{"node":{"unfenced":[2]},"t/0":{"epoch":0,"leads":true}}})");
  CHECK(is_fenced() == "true");
  states.take(R"({"t":2,"host":"n1","first":false,"changed":{"t/0":{"epoch":1}}})");
  CHECK(is_fenced() == "false");
}

}  // namespace ordeal::nemesis
