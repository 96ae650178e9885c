// Judges any history of operations: a Jepsen test's, or a home-made one.
#include <fmt/format.h>

#include <cstdio>
#include <filesystem>

#include "broker/base/command_line.h"
#include "checker/command/command.h"
#include "checker/command/operations/judges.h"
#include "checker/formats/events.h"
#include "checker/verdict/measure.h"

namespace ordeal::command {
namespace {

constexpr int kDamaged = 3;
constexpr int kUsage = 64;

constexpr const char* kHelp = R"(ordeal-check --model M FILE: is there an order of all operations that explains every answer?

  --model M         one of:
{}
  --format F        jsonl, edn or log (a Jepsen test's history.txt or jepsen.log); default: by the file's name
  --semantics S     whose conventions hold (default jepsen):
                    {}
  --profile P       of transactions, what must hold: read-uncommitted, read-committed, snapshot-isolation,
                    serializable, strict-serializable (default); of kafka: kafka-read-uncommitted,
                    kafka-read-committed (default), kafka-exactly-once
  --initial V       what a register held before the first write, as EDN (nil)
  --seconds N       for each object, then the answer is unknown (60)
  --megabytes N     likewise (2048)
  --json            print JSON instead of text
  --export FILE     also write the history as FILE, .jsonl or .edn
  --witnesses N     violations spelled out (8)
  --threads N       2, or 1 if only one CPU may be used

Exit: 0 pass, 1 violation, 2 unknown, 3 the file is damaged or missing, 64 bad usage.
Example: ordeal-check --model register docs/examples/register-stale.jsonl
)";

struct Arguments {
  std::string input, format, semantics, initial = "nil", export_path;
  Asked asked;
  bool json = false;
};

int usage(std::string_view problem) {
  fmt::print(stderr, "ordeal-check: {}\nTry ordeal-check --model help.\n", problem);
  return kUsage;
}

int refuse(const Error& error) {
  if (error.code == Errc::invalid_argument) return usage(error.text);
  fmt::print(stderr, "ordeal-check: {}\nNothing was judged.\n", error.text);
  return kDamaged;
}

// -1: go on; otherwise exit with it.
int parse(int argc, char** argv, Arguments& out) {
  bool help = false;
  const auto words = cli::parse(argc, argv, {
      cli::flag("-h,--help", help),
      cli::flag("--json", out.json),
      cli::text("--model", out.asked.model),
      cli::text("--profile", out.asked.profile),
      cli::text("--format", out.format),
      cli::text("--semantics", out.semantics),
      cli::text("--initial", out.initial),
      cli::text("--export", out.export_path),
      cli::number("--seconds", out.asked.seconds),
      cli::number("--megabytes", out.asked.megabytes),
      cli::number("--witnesses", out.asked.witnesses),
      cli::number("--threads", out.asked.threads),
  }, argc);
  if (!words) return usage(words.error().text);
  if (help || out.asked.model == "help") return fmt::print(fmt::runtime(kHelp), models_help(), formats::kSemanticsHelp), 0;
  if (words->size() != 1) return usage(words->empty() ? "which history?" : "one history at a time");
  out.input = words->front();
  return -1;
}

Status prepare(Arguments& arguments) {
  if (arguments.format.empty()) arguments.format = arguments.input.ends_with(".edn") ? "edn" : arguments.input.ends_with(".txt") || arguments.input.ends_with(".log") ? "log" : "jsonl";
  auto semantics = formats::parse_semantics(arguments.semantics);
  if (!semantics) return fail(semantics.error());
  arguments.asked.semantics = *semantics;
  auto initial = formats::parse_edn(arguments.initial);
  if (!initial) return fail(Errc::invalid_argument, "--initial: " + initial.error().text);
  arguments.asked.initial = std::move(*initial);
  return {};
}

int run(Arguments& arguments) {
  const Model* const model = find_model(arguments.asked.model);
  if (model == nullptr) return usage(fmt::format("'{}' is no model. There are:\n{}", arguments.asked.model, models_help()));
  if (const auto prepared = prepare(arguments); !prepared) return refuse(prepared.error());
  if (std::filesystem::is_directory(arguments.input)) {
    if (model->judge_trial == nullptr) return usage(fmt::format("{} judges a file, and {} is a folder", model->name, arguments.input));
    arguments.asked.exports = !arguments.export_path.empty();
    const auto judged = model->judge_trial(arguments.input, arguments.asked);
    if (!judged) return refuse(judged.error());
    if (judged->exported)
      if (const auto written = formats::write_file(*judged->exported, arguments.export_path); !written) return refuse(written.error());
    fmt::print("{}\n", arguments.json ? judged->json.dump(2, ' ', false, nlohmann::json::error_handler_t::replace) : judged->words);
    return judged->exit;
  }
  const auto format = formats::parse_format(arguments.format);
  if (!format) return refuse(format.error());

  const double start = checker::wall_seconds();
  const auto history = formats::read_file(arguments.input, *format, arguments.asked.semantics);
  if (!history) return refuse(history.error());
  const double loaded = checker::wall_seconds();
  const double load_s = loaded - start;
  auto judged = model->judge(*history, arguments.asked);
  if (!judged) return refuse(judged.error());
  const double check_s = checker::wall_seconds() - loaded;
  if (!arguments.export_path.empty())
    if (const auto written = formats::write_file(*history, arguments.export_path); !written) return refuse(written.error());
  if (arguments.json) {
    judged->json["checker"] = {{"load_s", load_s}, {"check_s", check_s}};
    fmt::print("{}\n", judged->json.dump(2, ' ', false, nlohmann::json::error_handler_t::replace));
  } else {
    fmt::print("{}      checked in {:.3f} s (loaded in {:.3f} s)\n", judged->words, check_s, load_s);
  }
  return judged->exit;
}

}  // namespace

int judge_operations(int argc, char** argv) {
  Arguments arguments;
  if (const int code = parse(argc, argv, arguments); code >= 0) return code;
  try {
    return run(arguments);
  } catch (const std::exception& problem) {  // out of memory: never a pass
    return refuse({Errc::internal, problem.what()});
  }
}

}  // namespace ordeal::command
