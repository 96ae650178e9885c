#include "workloads/eos/config.h"

#include <doctest/doctest.h>

using namespace ordeal;

namespace {
Result<workload::EosConfig> read(const std::string& section) {
  const auto config = workload::parse_config(
      R"({"run_id":"r","bootstrap":"10.0.0.1:9092","topics":[{"name":"a"},{"name":"b"}],"eos":)" + section + "}",
      "w.json", {"eos"});
  if (!config) return fail(config.error());
  return workload::read_eos_config(*config, "w.json");
}
}  // namespace

TEST_CASE("a pipeline names its topics and its order, and declares the order it has unless told otherwise") {
  const auto honest = read(R"({"source":"a","sink":"b","order":"at-most-once","workers":3})");
  REQUIRE(honest.has_value());
  CHECK(honest->declared == "at-most-once");
  CHECK(honest->workers == 3);
  CHECK_FALSE(honest->transactional());
  const auto boast = read(R"({"source":"a","sink":"b","order":"at-least-once","declared":"exactly-once"})");
  REQUIRE(boast.has_value());
  CHECK(boast->declared == "exactly-once");
}

TEST_CASE("a wrong pipeline is refused with the field's name") {
  for (const auto& [section, expected] :
       std::vector<std::pair<std::string, std::string>>{{R"({"source":"a","sink":"b","order":"twice"})", "order"},
                                                        {R"({"source":"a","sink":"b","wrokers":1})", "wrokers"},
                                                        {R"({"source":"a","sink":"c"})", "'c' is not among the topics"},
                                                        {R"({"source":"a","sink":"a"})", "same topic"},
                                                        {R"({"source":"a","sink":"b","workers":1000})", "workers"}}) {
    CAPTURE(section);
    const auto eos = read(section);
    REQUIRE_FALSE(eos.has_value());
    CHECK(eos.error().text.find(expected) != std::string::npos);
  }
}
