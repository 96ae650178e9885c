// libFuzzer target: no bytes may crash the plan parser or the generation of steps; an accepted plan must print and parse again.
#include <cstdint>

#include "faults/plan/draw.h"
#include "faults/plan/fuzz_input.h"
#include "faults/plan/plan_file.h"

namespace {

std::vector<std::string> sample_plans() {
  std::vector<std::string> samples{R"(
workload: {acks: all, rf: 3, racks: [r1], librdkafka: &shared {a: 1.10}, topics: [{name: t, replication: 3, configs: *shared}]}
cluster: {nodes: 5, rf: 3, durability: fsync, config: {<<: *shared, b: True}}
app: {command: x, env: {<<: [*shared], A: NO}}
)"};
  for (const std::string& name : ordeal::plan::builtin_plan_names()) samples.emplace_back(*ordeal::plan::builtin_plan_text(name));
  return samples;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace ordeal;
  static const std::vector<std::string> samples = sample_plans();
  auto file = plan::parse_plan_file(plan::fuzz_text({reinterpret_cast<const char*>(data), size}, samples), "fuzz");
  if (!file) return plan::check_rejection(file.error()), 0;
  const auto printed = plan::to_json(file->plan).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  plan::check_reparsed(plan::parse_plan(printed, "printed"), printed);
  if (file->plan.random) file->plan.random->stop.reset();  // keeps each run short
  ORDEAL_CHECK(!plan::draw(file->plan, 1, 5s).random, "a generated plan has no random section");
  return 0;
}
