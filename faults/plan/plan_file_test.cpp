#include "faults/plan/plan_file.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "faults/plan/draw.h"

namespace ordeal::plan {
namespace {

PlanFile accepted_file(std::string_view bytes) {
  auto file = parse_plan_file(bytes, "p.yaml");
  REQUIRE_MESSAGE(file.has_value(), file.error().text);
  return std::move(*file);
}

std::string rejection_of(std::string_view bytes) {
  const auto file = parse_plan_file(bytes, "p.yaml");
  REQUIRE_FALSE(file.has_value());
  return file.error().text;
}

std::string repeated(std::string_view text, int times) {
  std::string all;
  for (int i = 0; i < times; ++i) all += text;
  return all;
}

template <class Char>
std::string encoded(std::basic_string_view<Char> text, bool big_endian) {
  std::string bytes;
  for (const Char unit : text)
    for (std::size_t i = 0; i < sizeof(Char); ++i)
      bytes += static_cast<char>(unit >> 8 * (big_endian ? sizeof(Char) - 1 - i : i));
  return bytes;
}

TEST_CASE("every built-in plan is a valid plan file, and only `none` may pass without a fault") {
  for (const std::string& name : builtin_plan_names()) {
    const auto file = load_plan_file(name);
    REQUIRE_MESSAGE(file.has_value(), file.error().text);
    CHECK_FALSE(file->needs_default_faults);
    CHECK_MESSAGE((file->plan.min_faults == 0) == (name == "none"), name);
  }
}

TEST_CASE("a plan needs a fault unless it asks for none") {
  const std::string step = "steps: [{when: 1h, do: proc.kill, on: n1}]\n";
  const std::vector<std::tuple<std::string, bool, int>> cases{{"app: {command: x}", true, 1},
                                                              {"name: x", true, 1},
                                                              {"min_faults: 3", true, 3},
                                                              {"min_faults: 0", false, 0},
                                                              {"steps: []", false, 0},
                                                              {step, false, 1},
                                                              {step + "min_faults: 0", false, 0},
                                                              {"app: {steps: [all]}", false, 1}};
  for (const auto& [text, needs_defaults, min_faults] : cases) {
    const PlanFile file = accepted_file(text);
    CHECK_MESSAGE(file.needs_default_faults == needs_defaults, text);
    CHECK_MESSAGE(file.plan.min_faults == min_faults, text);
  }
}

TEST_CASE("settings have their documented types, and texts are kept as written") {
  const PlanFile file = accepted_file(R"(
workload: {idempotence: "false", acks: all, rate: 6_000, producers: 010, consumers: 2.0, client_version: 3.10, static_members: Yes,
           librdkafka: {a: 1.10}, racks: [01], topics: [{name: 007, configs: {min.cleanable.dirty.ratio: 0.50}}]}
cluster: {nodes: "5", config: {b: True}}
app: {env: {A: 1.10, B: 01234, C: NO, D: 12:30, E: }, ordered: NO}
steps: [{do: proc.kill, on: n1, required: True}]
)");
  CHECK(file.plan.workload ==
        R"({"idempotence": false, "acks": -1, "rate": 6000, "producers": 10, "consumers": 2, "client_version": "3.10",
      "static_members": true, "librdkafka": {"a": "1.10"}, "racks": ["01"],
      "topics": [{"name": "007", "configs": {"min.cleanable.dirty.ratio": "0.50"}}]})"_json);
  CHECK(file.plan.cluster == R"({"nodes": 5, "config": {"b": "True"}})"_json);
  CHECK(file.app["env"] == R"({"A": "1.10", "B": "01234", "C": "NO", "D": "12:30", "E": null})"_json);
  CHECK(file.app_values["ordered"] == false);
  CHECK(file.plan.steps.at(0).required);
  CHECK(file.places.at("cluster.config.b") == "p.yaml:4:32");
}

TEST_CASE("an alias means the same as its key, is printed as that key, and cannot be combined with it") {
  const PlanFile aliased = accepted_file(
      "guarantees: durable\nsteps: [{do: disk.full, on: n1, params: {free_bytes: 5}}, "
      "{do: partition.move, on: leader, params: {move_back: false}}]");
  const PlanFile original = accepted_file(
      "promises: durable\nsteps: [{do: disk.full, on: n1, params: {room: 5}}, "
      "{do: partition.move, on: leader, params: {back: false}}]");
  CHECK(to_json(aliased.plan) == to_json(original.plan));
  CHECK(to_json(aliased.plan).contains("promises"));
  CHECK(aliased.places.at("promises") == "p.yaml:1:1");
  CHECK(rejection_of("promises: durable\nguarantees: durable")
            .ends_with("guarantees: it is an alias of `promises`; give only one of them"));
  CHECK(rejection_of("steps: [{do: disk.full, on: n1, params: {free_bytes: lots}}]")
            .contains("params.free_bytes: an integer"));
}

TEST_CASE("a merge key adds the entries that a mapping lacks") {
  const PlanFile file = accepted_file("steps:\n- &kill {do: proc.kill, on: n1, hold: 1s}\n- {<<: *kill, on: n2}");
  CHECK(file.plan.steps.at(1).on.nodes == "n2");
  CHECK(file.plan.steps.at(1).hold == 1s);
}

TEST_CASE("encodings and line ends do not change a plan") {
  const std::string clean = "description: |\n  caf\u00e9 \U0001F600\nname: x\n";
  const std::u16string_view utf16 = u"\uFEFFdescription: |\r\n  caf\u00e9 \U0001F600\r\nname: x\r\n";
  const std::u32string_view utf32 = U"\uFEFFdescription: |\r  caf\u00e9 \U0001F600\rname: x\r";
  CHECK(accepted_file("\xEF\xBB\xBF" + clean).text == clean);
  for (const bool big_endian : {false, true}) {
    for (const std::size_t skipped : {0U, 1U}) {
      CHECK(accepted_file(encoded(utf16.substr(skipped), big_endian)).text == clean);
      CHECK(accepted_file(encoded(utf32.substr(skipped), big_endian)).text == clean);
    }
  }
  CHECK(accepted_file("{\n\t\"name\": \"x\"\n}\n").plan.name == "x");
  CHECK(accepted_file("---\nname: x\n...\n---\n").plan.name == "x");
}

TEST_CASE("a mistake in a plan file is rejected with its line and its cause") {
  const std::vector<std::pair<std::string, std::string>> cases{
      {"cluster:\n  node: 5", "2:3: cluster: unknown key 'node' (did you mean nodes?)"},
      {"cluster: {durability: pagecache}",
       "1:23: cluster.durability: 'pagecache' is unknown (did you mean page-cache?)"},
      {"cluster: {config: {a: [1]}}", "1:23: cluster.config.a: a string is expected"},
      {R"(cluster: {config: {a: "1\nb=2"}})", "1:23: cluster.config.a: a setting cannot contain a line break"},
      {"workload:\n  rate: 6,000", "2:9: workload.rate: an integer from 0 to 10000000 is expected, not '6,000'"},
      {"workload: {rate: 1.5}", "1:18: workload.rate: an integer"},
      {"workload: {idempotence: 0}", "1:25: workload.idempotence: true or false"},
      {"workload: {acks: 2}", "1:18: workload.acks: '2' is unknown"},
      {"workload: {rate: 1, rate: 2}", "1:21: workload: 'rate' is given twice"},
      {"workload: {topics: [{name: t, partition: 1}]}",
       "1:31: workload.topics[0]: unknown key 'partition' (did you mean partitions?)"},
      {"workload: {rf: 2}\ncluster: {rf: 3}", "1:16: workload.rf: it contradicts cluster.rf"},
      {"workload: {partitions: 2, topics: [{name: t, partitions: 1}]}",
       "1:24: workload.partitions: it contradicts workload.topics"},
      {"final: {heal: false}", "1:8: final: only the defaults"},
      {"steps: []\nmin_faults: 1", "2:13: min_faults: it cannot be reached"},
      {"random: {start: 9s, stop: 5s, choose: [{do: clients.pause}]}", "1:9: random.stop: it is not after `start`"},
      {"name: x\n---\ncluster: {nodes: 5}", "3:1: a second YAML document"},
      {"  name: x\ncluster: {nodes: 5}", "2:1: a second YAML document"},
      {"{name: x},", "1:10: unexpected text"},
      {"app: {env: {A: !env HOME}}", "1:16: the YAML tag !env is not supported"},
      {"workload:\n\trate: 50\n\tacks: all", "2:1: the line is indented with a tab"},
      {"steps:\n  \t- do: proc.kill", "2:3: the line is indented with a tab"},
      {"seed: 1\nname:\u00A0x\ntime: 1s", "2:6: the line has a no-break space"},
      {"```yaml\nname: x\n```", "1:1: the line is a Markdown code fence"},
      {"name: x\n# caf\xe9\n", "2: the file is not UTF-8"},
      {"name: \xed\xa0\x80", "1: the file is not UTF-8"},
      {"name: x\n\x04steps: 1", "2: the file contains the control character U+0004"},
      {"\x1f\x8b\x08", " the file is compressed with gzip"},
      {"# nothing\n", " the plan is empty"},
      {R"("\e[2J\nPASS": 1)", R"(1:1: unknown key '\x1b[2J\nPASS')"}};
  for (const auto& [text, expected] : cases) {
    const std::string error = rejection_of(text);
    CHECK_MESSAGE(error.starts_with("p.yaml:" + expected), error);
  }
}

TEST_CASE("a file beyond a limit is rejected with that limit") {
  std::string aliases = "a0: &a0 [x, x, x, x, x, x, x, x, x]\n";
  std::string chain = "a0: &a0 []\n";
  for (int i = 1; i < 70; ++i) {
    aliases += fmt::format("a{0}: &a{0} [{1}]\n", i, repeated(fmt::format("*a{},", i - 1), 9));
    chain += fmt::format("a{0}: &a{0} [*a{1}]\n", i, i - 1);
  }
  CHECK(rejection_of(aliases).contains("limit of 250000 values"));
  CHECK(rejection_of("a: &a " + repeated("x", 50'000) + "\nb: [" + repeated("*a,", 100) + "]")
            .contains("limit of 4 MiB"));
  for (const std::string& deep :
       {chain, repeated("[", 1'000'000), repeated("- ", 100'000), repeated("{a: ", 65) + repeated("}", 65)})
    CHECK(rejection_of(deep).contains("nested too deeply: the limit is 64 levels"));
  CHECK(rejection_of("a: &a [*a]").contains("contains the alias"));
  CHECK(rejection_of("steps: [&s {do: clients.pause}" + repeated(",*s", 10'000) + "]").contains("at most 10000 steps"));
  CHECK(rejection_of("steps:\n" + repeated("- {}\n", 1'000'000)).contains("limit of 1 MiB"));
  CHECK(load_plan_file("/dev/zero").error().text == "/dev/zero: the file is larger than the limit of 1 MiB");
}

TEST_CASE("generating more than 100,000 steps is an error") {
  const Plan plan = accepted_file("random: {start: 0s, every: 1ms, hold: 0s, choose: [{do: clients.pause}]}").plan;
  const Plan largest = draw(plan, 1, 100s);
  CHECK(largest.steps.size() == 100'000);
  CHECK(check_step_count(largest).has_value());
  CHECK(check_step_count(draw(plan, 1, 24h)).error().text.contains("more than 100,000 steps"));
}

}  // namespace
}  // namespace ordeal::plan
