#include "checker/command/operations/model_figures.h"

#include <fmt/format.h>

#include <filesystem>
#include <nlohmann/json.hpp>

#include "checker/command/operations/judges.h"
#include "checker/models/generate.h"
#include "checker/verdict/measure.h"

namespace ordeal::command {
namespace {

struct ModelCase {
  models::Workload workload;
  std::string profile{};
  bool compared = false;  // Porcupine can check the same property, or for a counter a stronger one.
};

Result<nlohmann::json> measure_model(const ModelCase& of, const std::string& directory) {
  Random random(1);
  const std::string model(of.workload.model);
  const formats::History history = models::generate(of.workload, random);
  const Asked asked{.model = model, .profile = of.profile, .threads = 1};
  std::vector<double> seconds;
  std::string verdict;
  for (int turn = 0; turn < 3; ++turn) {
    const double began = checker::cpu_seconds();
    const auto judged = find_model(model)->judge(history, asked);
    seconds.push_back(checker::cpu_seconds() - began);
    if (!judged) return fail(judged.error());
    verdict = judged->json["verdict"];
    if (verdict == "fail") return fail(Errc::internal, "a correct history was rejected: " + judged->words);
  }
  nlohmann::json row{{"name", model},
                     {"title", of.profile.empty() ? model : fmt::format("{}, {}", model, of.profile)},
                     {"histories", 1},
                     {"operations", of.workload.operations},
                     {"clients", of.workload.clients},
                     {"seconds", checker::median(seconds)},
                     {"verdicts", {{verdict, 1}}},
                     {"peak_rss", checker::peak_rss()}};
  if (!of.compared || directory.empty()) return row;
  std::filesystem::create_directories(directory);
  const std::string file = fmt::format("{}/{}.jsonl", directory, model);
  ORDEAL_TRY(formats::write_file(history, file));
  row["model"] = model;
  row["files"].push_back({{"file", file}, {"verdict", verdict}, {"seconds", row["seconds"]}});
  return row;
}

}  // namespace

Result<nlohmann::json> model_figures(std::size_t number, bool quick, const std::string& directory) {
  const std::uint32_t many = quick ? 10'000 : 1'000'000, few = quick ? 1000 : 10'000;
  const ModelCase cases[] = {{{"set", few, 5, 1, 0}, "linearizable", true},
                             {{"counter", few, 5, 1, 0}, "regular", true},
                             {{"kv", few, 20, 10, 0}, "", true},
                             {{"multi-register", few, 5, 3, 0}, "", true},
                             {{"rw-register", few, 5, 10, 0}, "strict-serializable", true},
                             {{"unique-ids", many, 50}},
                             {{"set", many, 50}, "linearizable"},
                             {{"counter", many, 50}, "regular"},
                             {{"bank", many, 50}},
                             {{"kv", many, 50}},
                             {{"long-fork", many, 50}},
                             {{"rw-register", many, 50}, "read-committed"},
                             {{"rw-register", many, 10}, "strict-serializable"}};
  return number > std::size(cases) ? nlohmann::json::array() : measure_model(cases[number - 1], directory);
}

}  // namespace ordeal::command
