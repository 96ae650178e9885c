// Judges a run folder or history files.
#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iostream>

#include "broker/base/command_line.h"
#include "broker/base/printable.h"
#include "checker/command/command.h"
#include "checker/command/history_files.h"
#include "checker/command/judge_program.h"
#include "checker/command/output.h"
#include "checker/evidence/harness_events.h"
#include "checker/evidence/run_folder.h"
#include "checker/evidence/settings.h"
#include "checker/properties/promises.h"
#include "checker/verdict/bench.h"
#include "checker/verdict/check.h"
#include "checker/verdict/cpus.h"
#include "checker/verdict/measure.h"
#include "workloads/history/export.h"
#include "workloads/history/reader.h"

namespace ordeal {
namespace {

using checker::Context;

constexpr int kHarness = 3;
constexpr int kUsage = 64;

constexpr const char* kHelp = R"(ordeal-check: check a recorded history for violated guarantees

  ordeal-check RUNDIR                   check a trial, and write verdict.json and aggregates.json to RUNDIR
  ordeal-check FILE.ohist ...           check history files without a run directory
  ordeal-check FILE.jsonl               check an imported history (JSON lines; also gzip, a pipe, or -)
  ordeal-check [--model M] FILE         check any history of operations (see ordeal-check --model help)
  ordeal-check --properties             list the checked properties as a Markdown table
  ordeal-check --allowances             list the kinds of allowance as a Markdown table
  ordeal-check --bench N                benchmark the checker on a generated history of N operations

  --promise SET     the guarantees to require: declared (those that follow from the settings; default), client,
                    durable, idempotent, ordered or exactly-once
  --set KEY=VALUE   an effective setting, by its Kafka name, for histories without a trial.json (repeatable)
  --json            print verdict.json instead of text
  --out DIR         write verdict.json and aggregates.json to DIR ("-" writes neither)
  --cluster-only    print the verdict on the cluster as JSON and write only aggregates.json; `ordeal check` adds
                    the checks of an application to it
  --export FILE     also write the history as JSON lines
  --witnesses N     the number of violations to explain per property (default 8)
  --threads N       the number of threads (default 2, or 1 if only one CPU is available)
  --repeat N        with --bench: the number of runs, of which the median is reported (default 3)
  --temp DIR        with --bench: the directory for the generated history
  --version, --help

Exit: 0 pass, 1 violation, 2 unknown, 3 the input is corrupt or missing, 64 bad usage.
Example: ordeal-check runs/latest --promise durable
)";

struct TrialArguments {
  std::vector<std::string> inputs;
  std::vector<std::pair<std::string, std::string>> settings;
  std::string promise, out, export_path, format = "ordeal", temp = std::filesystem::temp_directory_path();
  std::uint64_t bench = 0;
  std::uint64_t witnesses = 8, threads = checker::default_threads(), repeat = 3;
  bool json = false, cluster_only = false;
};

int usage(std::string_view problem) {
  fmt::print(stderr, "ordeal-check: {}\nTry ordeal-check --help.\n", printable(problem));
  return kUsage;
}

int harness(const Error& error) {
  fmt::print(stderr, "ordeal-check: {}\nThe input is corrupt or missing, so nothing was checked.\n", printable(error.text));
  return kHarness;
}

// -1: go on; otherwise exit with it.
int parse_trial(int argc, char** argv, TrialArguments& out) {
  bool help = false, version = false, properties = false, allowances = false;
  const auto words = cli::parse(argc, argv, {
      cli::flag("-h,--help", help),
      cli::flag("--version", version),
      cli::flag("--properties", properties),
      cli::flag("--allowances", allowances),
      cli::flag("--json", out.json),
      cli::flag("--cluster-only", out.cluster_only),
      cli::text("--promise", out.promise),
      cli::text("--out", out.out),
      cli::text("--export", out.export_path),
      cli::text("--format", out.format),
      cli::text("--temp", out.temp),
      cli::number("--bench", out.bench, 1),
      cli::number("--witnesses", out.witnesses, 1),
      cli::number("--threads", out.threads, 1),
      cli::number("--repeat", out.repeat, 1),
      cli::pairs("--set", out.settings),
  }, argc);
  if (help) return fmt::print("{}", kHelp), 0;
  if (version) return fmt::print("ordeal-check {}\n", ORDEAL_VERSION), 0;
  if (properties) return fmt::print("{}", checker::property_table(checker::kProperties)), 0;
  if (allowances) return fmt::print("{}", checker::allowance_table()), 0;
  if (!words) return usage(words.error().text);
  out.inputs = *words;
  if (out.format != "ordeal" && out.format != "jsonl")
    return usage("unknown format \"" + out.format + "\"; choose ordeal or jsonl (or edn with --model)");
  if (!out.promise.empty() && !checker::Promises::standard().has_set(out.promise)) {
    const auto names = checker::Promises::standard().set_names();
    return usage(fmt::format("unknown guarantee set \"{}\"; choose one of: {}", out.promise, fmt::join(names, ", ")));
  }
  if (out.bench == 0 && out.inputs.empty()) return usage("name a run directory or history files");
  if (out.threads > 64 || out.repeat > 1000) return usage("--threads must be at most 64, and --repeat at most 1000");
  return -1;
}

// Returns only if the history cannot be checked as one of operations.
Error check_operations(const TrialArguments& arguments, std::string_view text) {
  const std::string& path = arguments.inputs.front();
  if (!arguments.promise.empty() || !arguments.out.empty() || !arguments.settings.empty() || arguments.cluster_only)
    return {Errc::refused, path + " is a history of operations, to which the options of trials do not apply"};
  std::vector<std::string> options{"--model=auto", fmt::format("--witnesses={}", arguments.witnesses), fmt::format("--threads={}", arguments.threads)};
  if (arguments.json) options.emplace_back("--json");
  if (!arguments.export_path.empty()) options.push_back("--export=" + arguments.export_path);
  return command::run_judge_on(path, text, std::move(options));
}

Result<history::History> load(const TrialArguments& arguments) {
  const std::string& first = arguments.inputs.front();
  if (std::filesystem::is_directory(first)) {
    if (arguments.inputs.size() > 1) return fail(Errc::invalid_argument, "only one run directory can be checked at a "
                                                                         "time");
    return history::read_folder(std::filesystem::exists(first + "/history") ? first + "/history" : first);
  }
  ORDEAL_TRY(command::must_not_overwrite(arguments.export_path, first));
  return command::load_history_files(arguments.inputs, [&](std::string_view text) { return check_operations(arguments, text); });
}

bool has_application(const std::string& run) { return std::filesystem::exists(run + "/app/workload.json"); }

// The verdict of such a run covers more than its history, so the verdict on the history must not replace it.
bool covers_more(const std::string& run) { return has_application(run) || std::filesystem::exists(run + "/scenario.yaml"); }

Result<Context> context_of(const TrialArguments& arguments) {
  Context context;
  context.faults_known = false;
  const std::string& first = arguments.inputs.front();
  // A folder of history files alone is no trial; one with a history/ below it is, and must have its trial.json.
  if (std::filesystem::is_directory(first) && std::filesystem::exists(first + "/history")) {
    auto read = checker::read_context(first);
    if (!read) return fail(read.error());
    context = std::move(*read);
    if (has_application(first) && !arguments.cluster_only)
      context.harness_gaps.emplace_back("this run tested an application; use `ordeal check` to check it");
  }
  for (const auto& [key, value] : arguments.settings) ORDEAL_TRY(checker::parse_setting(key, value, context.settings));
  if (!arguments.promise.empty()) context.promise_set = arguments.promise;
  return context;
}

nlohmann::json figures(const checker::Verdict& verdict, double load_s, double check_s) {
  const auto rss = static_cast<double>(checker::peak_rss());
  const auto operations = static_cast<double>(std::max<std::uint64_t>(verdict.counts.operations, 1));
  return {{"load_s", load_s},
          {"check_s", check_s},
          {"ops_per_s", check_s > 0 ? operations / check_s : 0},
          {"bytes_per_op", rss / operations},
          {"peak_rss", rss}};
}

Status write_results(const TrialArguments& arguments, const nlohmann::json& verdict, const history::History& history,
                     const Context& context) {
  const bool folder = std::filesystem::is_directory(arguments.inputs.front());
  const std::string out = !arguments.out.empty() ? arguments.out : folder ? arguments.inputs.front() : "-";
  if (out == "-" || (arguments.out.empty() && !arguments.cluster_only && covers_more(out))) return {};
  const auto dump = [](const nlohmann::json& json) {
    return json.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace) + "\n";
  };
  if (!arguments.cluster_only) ORDEAL_TRY(checker::write_file(out + "/verdict.json", dump(verdict)));
  return checker::write_file(out + "/aggregates.json", dump(checker::aggregates(history, context)));
}

Status export_history(const std::string& path, const history::History& history) {
  std::ofstream out(path, std::ios::binary | std::ios::trunc);
  if (!out) return fail(Errc::io, path + ": cannot be written");
  return history::export_jsonl(history, out);
}

// Topics, groups, notes and error messages are foreign text, which must not start a line of its own.
std::string printable_summary(checker::Verdict verdict) {
  verdict.sentence = printable(verdict.sentence);
  for (std::string& reason : verdict.reasons) reason = printable(reason);
  for (checker::Property& property : verdict.properties) property.why = printable(property.why);
  for (checker::Violation& violation : verdict.violations) {
    violation.title = printable(violation.title);
    for (std::string& line : violation.story) line = printable(line);
  }
  return printable_lines(checker::summary(verdict));
}

int judge(const TrialArguments& arguments) {
  const double start = checker::wall_seconds();
  auto context = context_of(arguments);
  if (!context)
    return context.error().code == Errc::invalid_argument ? usage(context.error().text) : harness(context.error());
  auto history = load(arguments);
  if (!history) return history.error().code == Errc::refused ? usage(history.error().text) : harness(history.error());
  if (context->faults_known) checker::apply_unfinished_files(*history, *context);
  const double loaded = checker::wall_seconds();
  const double load_s = loaded - start;
  checker::Options options;
  options.max_witnesses = arguments.witnesses;
  options.threads = static_cast<unsigned>(arguments.threads);
  const auto verdict = checker::check(*history, *context, options);
  if (!verdict) return harness(verdict.error());
  const double check_s = checker::wall_seconds() - loaded;
  nlohmann::json json = checker::to_json(*verdict);
  json["checker"] = figures(*verdict, load_s, check_s);
  if (const auto written = write_results(arguments, json, *history, *context); !written)
    return harness(written.error());
  if (!arguments.export_path.empty()) {
    if (const auto exported = export_history(arguments.export_path, *history); !exported)
      return harness(exported.error());
  }
  if (arguments.json || arguments.cluster_only)
    fmt::print("{}", command::json_text(json));
  else
    fmt::print("{}      checked in {:.2f} s (loaded in {:.2f} s)\n", printable_summary(*verdict), check_s, load_s);
  return checker::exit_code(verdict->outcome);
}

}  // namespace

int command::judge_trial(int argc, char** argv) {
  TrialArguments arguments;
  if (const int code = parse_trial(argc, argv, arguments); code >= 0) return code;
  try {
    if (arguments.bench > 0) {
      const auto done = checker::run_bench(arguments.bench, static_cast<int>(arguments.repeat),
                                           static_cast<unsigned>(arguments.threads), arguments.temp, arguments.json);
      return done ? 0 : harness(done.error());
    }
    return judge(arguments);
  } catch (const std::exception& problem) {  // out of memory, or JSON of an unexpected shape: never a pass
    return harness({Errc::internal, problem.what()});
  }
}

}  // namespace ordeal
