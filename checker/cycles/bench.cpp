#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include "checker/cycles/generate.h"
#include "checker/cycles/judge.h"
#include "checker/verdict/measure.h"

namespace ordeal::cycles {

Result<nlohmann::json> figures(const GeneratorOptions& options, int repeats, unsigned threads) {
  const Transactions txns = generate(options);
  std::vector<double> check, cpu;
  Report report;
  for (int i = 0; i < repeats; ++i) {
    const double wall_before = checker::wall_seconds(), cpu_before = checker::cpu_seconds();
    report = judge(txns, *find_profile("strict-serializable"), {.threads = threads});
    check.push_back(checker::wall_seconds() - wall_before);
    cpu.push_back(checker::cpu_seconds() - cpu_before);
  }
  if (report.ruling != Ruling::holds)
    return fail(Errc::internal, "the generated history was not strictly serializable: " + report.sentence);
  return nlohmann::json{
      {"name", "transactions"},
      {"title",
       fmt::format("transactions of {} micro-operations, strict serializability, all anomalies", options.mops)},
      {"histories", 1},
      {"operations", options.transactions},
      {"clients", options.processes},
      {"seconds", checker::median(cpu)},
      {"wall_seconds", checker::median(check)},
      {"verdicts", {{"pass", 1}}},
      {"dependencies", report.dependencies},
      {"windows", report.windows},
      {"largest_window", report.largest_window},
      {"peak_rss", checker::peak_rss()}};
}

}  // namespace ordeal::cycles
