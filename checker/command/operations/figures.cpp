// Figures of the engines for histories of operations, as JSON: `./ordeal bench check` draws them up.
#include <fmt/format.h>

#include <cstdio>
#include <cstdlib>
#include <nlohmann/json.hpp>
#include <string_view>

#include "broker/base/command_line.h"
#include "checker/command/command.h"
#include "checker/command/operations/curves.h"
#include "checker/command/operations/model_figures.h"
#include "checker/cycles/generate.h"
#include "checker/linear/figures.h"
#include "checker/live/live.h"

namespace ordeal::command {

namespace {

int print(const Result<nlohmann::json>& found, const char* name = "rows") {
  if (!found) return fmt::print(stderr, "ordeal-check: {}\n", found.error().text), 3;
  fmt::print("{}\n", nlohmann::json{{name, found->is_array() ? *found : nlohmann::json::array({*found})}}.dump());
  return 0;
}

}  // namespace

int print_figures(int argc, char** argv) {
  linear::FigureOptions options;
  bool figures = false, transactions = false, live = false, of_curves = false;  // alone: memory is the whole process's
  std::string recorded;
  std::uint32_t log = 0, model = 0;
  const auto words = cli::parse(argc, argv, {
      cli::flag("--figures", figures),
      cli::flag("--transactions", transactions),
      cli::number("--model-case", model),
      cli::flag("--live", live),
      cli::flag("--curves", of_curves),
      cli::flag("--quick", options.quick),
      cli::flag("--only-written", options.only_written),
      cli::text("--recorded", recorded),
      cli::text("--write", options.write),
      cli::number("--log", log),
  });
  if (!words) return fmt::print(stderr, "ordeal-check: {}\n", words.error().text), 64;
  const std::uint32_t many = options.quick ? 1'000'000 : 10'000'000;
  if (log > 0) return print(linear::log_figures(log, 3));
  if (!recorded.empty()) return print(linear::recorded_figures(std::string(recorded), options.quick ? 3 : 7));
  if (of_curves) return print(curves(options.quick), "curves");
  if (model > 0) return print(model_figures(model, options.quick, options.write));
  if (live) return print(checker::live_figures(many, 3));
  if (transactions) return print(cycles::figures({.transactions = many}, 3, 2));
  const auto found = linear::figures(options);
  return found ? print((*found)["rows"]) : print(found);
}

}  // namespace ordeal::command
