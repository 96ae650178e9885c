#include "workloads/config/parts.h"

#include <doctest/doctest.h>

using namespace ordeal;
using workload::parse_config;

namespace {
Result<std::vector<workload::Part>> parts(const std::string& list) {
  const auto config = parse_config(R"({"run_id":"r","bootstrap":"10.0.0.1:9092","rate":50,"topics":[{"name":"t"},{"name":"in"},{"name":"out"}],
                                      "parts":)" + list + "}",
                                   "w.json");
  REQUIRE(config.has_value());
  return read_parts(*config, "w.json", {"eos"});
}
}  // namespace

TEST_CASE("a part is the whole but for what it says otherwise") {
  const auto found = parts(R"([{"workload":"log","topics":[{"name":"t","partitions":2}],"value_stride":2},
                               {"workload":"eos","topics":[{"name":"in"},{"name":"out"}],"rate":7,"eos":{"source":"in"}}])");
  REQUIRE(found.has_value());
  CHECK((*found)[0].workload == "log");
  CHECK((*found)[0].config.rate == 50);
  CHECK((*found)[0].config.objects().size() == 2);
  CHECK((*found)[0].config.sections.empty());
  CHECK((*found)[1].config.rate == 7);
  CHECK((*found)[1].config.run_id == "r");
  CHECK((*found)[1].config.sections.contains("eos"));
}

TEST_CASE("a wrong part is refused with its place and the field's name") {
  for (const auto& [list, expected] :
       std::vector<std::pair<std::string, std::string>>{{"[]", "parts must be a non-empty list"},
                                                        {"{}", "parts must be a non-empty list"},
                                                        {R"([{"rate":1}])", "parts[0]: must be"},
                                                        {R"([{"workload":"log","parts":[]}])", "has no parts"},
                                                        {R"([{"workload":"log"},{"workload":"log","ratio":1}])", "parts[1]: unknown field 'ratio'"},
                                                        {R"([{"workload":"log","acks":1}])", "idempotence"},
                                                        {R"([{"workload":"log","topics":[{"name":"x"}]}])", "'x' is not among"}}) {
    CAPTURE(list);
    const auto found = parts(list);
    REQUIRE_FALSE(found.has_value());
    CHECK(found.error().text.find(expected) != std::string::npos);
  }
}
