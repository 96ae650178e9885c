// libFuzzer target: no bytes may crash the scenario parser; an accepted scenario must print and parse again.
#include <cstdint>

#include "faults/plan/fuzz_input.h"
#include "faults/scenario/scenario.h"

namespace {

std::vector<std::string> sample_scenarios() {
  std::vector<std::string> samples{"time: 5s\nplan: {steps: [&kill {do: proc.kill, on: n1}, {<<: *kill, when: 2s, required: True}]}\n"};
  for (const std::string& name : ordeal::scenario::corpus_names()) samples.emplace_back(*ordeal::scenario::corpus_text(name));
  return samples;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace ordeal;
  static const std::vector<std::string> samples = sample_scenarios();
  const auto read = scenario::parse_scenario(plan::fuzz_text({reinterpret_cast<const char*>(data), size}, samples), "fuzz");
  if (!read) return plan::check_rejection(read.error()), 0;
  const auto printed = scenario::to_json(*read).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  plan::check_reparsed(scenario::parse_scenario(printed, "printed"), printed);
  return 0;
}
