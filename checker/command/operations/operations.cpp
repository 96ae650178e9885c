// Judges any history of operations: a Jepsen test's, or a home-made one.
#include <fmt/format.h>

#include <cstdio>
#include <filesystem>
#include <fstream>
#include <utility>

#include "broker/base/command_line.h"
#include "broker/base/printable.h"
#include "checker/command/command.h"
#include "checker/command/output.h"
#include "checker/command/operations/judges.h"
#include "checker/formats/events.h"
#include "checker/verdict/measure.h"

namespace ordeal::command {
namespace {

constexpr int kDamaged = 3;
constexpr int kUsage = 64;

constexpr const char* kHelp = R"(ordeal-check --model M FILE: check a history of operations against a consistency model

  --model M         auto, which recognizes the model from the operations, or one of:
{}
  --format F        jsonl, edn or log (a Jepsen test's history.txt or jepsen.log); default: detected.
                    FILE may be gzip, UTF-16, a pipe, - for standard input, or a Jepsen test's directory
  --semantics S     the conventions for interpreting the history (default jepsen):
                    {}
  --profile P       the guarantee. For list-append, rw-register and long-fork: read-uncommitted, read-committed,
                    snapshot-isolation, serializable, strict-serializable (default). For kafka: kafka-read-uncommitted,
                    kafka-read-committed (default), kafka-exactly-once. For set: eventual (default), linearizable.
                    For counter: eventual (default if reads are marked final?), regular (default), monotonic.
                    For bank: balanced (default), negative-balances
  --initial V       the value before the first write, as EDN (default nil): of a register, string or counter,
                    a map from keys to values for transactions on registers, or a bank's total or balances
  --seconds N       the time limit per object, after which the verdict is unknown (default 60)
  --megabytes N     the memory limit per object, after which the verdict is unknown (default 2048)
  --json            print JSON instead of text
  --json-file FILE  also write that JSON to FILE
  --export FILE     also write the history as FILE, .jsonl or .edn
  --witnesses N     the number of violations to explain (default 8)
  --threads N       the number of threads (default 2, or 1 if only one CPU is available)

Exit: 0 pass, 1 violation, 2 unknown, 3 the file is corrupt or missing, 64 bad usage.
Example: ordeal-check --model register docs/examples/register-stale.jsonl
)";

struct Arguments {
  std::string input, format, semantics, initial, export_path, json_path;
  Asked asked;
  bool json = false;
};

int usage(std::string_view problem) {
  fmt::print(stderr, "ordeal-check: {}\nTry ordeal-check --model help.\n", printable(problem));
  return kUsage;
}

int refuse(const Error& error) {
  if (error.code == Errc::invalid_argument || error.code == Errc::refused) return usage(error.text);
  fmt::print(stderr, "ordeal-check: {}\nNothing was checked.\n", printable(error.text));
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
      cli::text("--json-file", out.json_path),
      cli::text("--export", out.export_path),
      cli::number("--seconds", out.asked.seconds),
      cli::number("--megabytes", out.asked.megabytes),
      cli::number("--witnesses", out.asked.witnesses),
      cli::number("--threads", out.asked.threads),
  }, argc);
  if (!words) return usage(words.error().text);
  if (help || out.asked.model == "help") return fmt::print(fmt::runtime(kHelp), models_help(), formats::kSemanticsHelp), 0;
  if (words->size() != 1) return usage(words->empty() ? "name a history file" : "only one history can be checked at a time");
  out.input = words->front();
  return -1;
}

Status prepare(Arguments& arguments) {
  for (const std::string& output : {arguments.export_path, arguments.json_path}) ORDEAL_TRY(must_not_overwrite(output, arguments.input));
  auto semantics = formats::parse_semantics(arguments.semantics);
  if (!semantics) return fail(semantics.error());
  arguments.asked.semantics = *semantics;
  arguments.asked.initial_given = !arguments.initial.empty();
  auto initial = formats::parse_edn(arguments.asked.initial_given ? arguments.initial : "nil");
  if (!initial) return fail(Errc::invalid_argument, "--initial: " + initial.error().text);
  arguments.asked.initial = std::move(*initial);
  return {};
}

// A result that cannot be written is an error, so the text is printed last.
int print_result(const Arguments& arguments, const Judged& judged) {
  if (!arguments.json_path.empty()) {
    std::ofstream out(arguments.json_path);
    if (!(out << json_text(judged.json)).flush()) return refuse({Errc::io, arguments.json_path + ": cannot be written"});
  }
  fmt::print("{}", arguments.json ? json_text(judged.json) : printable_lines(judged.words));
  return judged.exit;
}

void report_skipped(const formats::History& history, Judged& judged) {
  judged.json["skipped"] = nlohmann::json::array();
  for (const formats::Skipped* skipped : {&history.skipped, &std::as_const(judged.skipped)})
    for (const std::string& description : skipped->descriptions()) {
      judged.words += fmt::format("      skipped {}\n", description);
      judged.json["skipped"].push_back(description);
    }
}

// `model` is null if it has to be recognized.
Result<Judged> check_history(const formats::History& history, const Model* model, Asked& asked) {
  const bool recognize = model == nullptr;
  if (recognize) {
    const auto recognized = recognize_model(history);
    if (!recognized) return fail(recognized.error());
    model = *recognized;
    asked.model = model->name;
  }
  if (history.unnamed_processes && model->needs_processes)
    return fail(Errc::corrupt, fmt::format("{}:{}: this event has no process, which the model {} needs", history.name, history.operations.front().line, model->name));
  auto judged = model->judge(history, asked);
  if (!judged) return fail(recognize ? Error{judged.error().code, fmt::format("{} (the model {} was recognized)", judged.error().text, model->name)} : judged.error());
  judged->json["model"] = asked.model;
  judged->json["recognized"] = recognize;
  if (recognize) judged->words += fmt::format("      the model {} was recognized from the operations; --model chooses another\n", model->name);
  if (history.order_from_lines) judged->words += "      the events have no times, so the order of the lines was used\n";
  return judged;
}

int run(Arguments& arguments) {
  const Model* const model = find_model(arguments.asked.model);
  if (model == nullptr && arguments.asked.model != "auto") {
    fmt::print(stderr, "ordeal-check: unknown model '{}'. The models are:\n{}", printable(arguments.asked.model), models_help());
    return kUsage;
  }
  if (std::filesystem::is_directory(arguments.input) && !std::filesystem::is_directory(arguments.input + "/history")) {
    const auto file = formats::history_in(arguments.input);
    if (!file && (model == nullptr || model->judge_trial == nullptr)) return refuse(file.error());
    if (file) arguments.input = *file;
  }
  if (const auto prepared = prepare(arguments); !prepared) return refuse(prepared.error());
  if (std::filesystem::is_directory(arguments.input)) {
    if (model == nullptr || model->judge_trial == nullptr)
      return usage(fmt::format("{} is the directory of a trial, which only the model kafka can check", arguments.input));
    arguments.asked.exports = !arguments.export_path.empty();
    const auto judged = model->judge_trial(arguments.input, arguments.asked);
    if (!judged) return refuse(judged.error());
    if (judged->exported)
      if (const auto written = formats::write_file(*judged->exported, arguments.export_path); !written) return refuse(written.error());
    return print_result(arguments, *judged);
  }
  std::optional<formats::Format> format;
  if (!arguments.format.empty()) {
    const auto named = formats::parse_format(arguments.format);
    if (!named) return refuse(named.error());
    format = *named;
  }

  const double start = checker::wall_seconds();
  const auto history = formats::read_file(arguments.input, format, arguments.asked.semantics);
  if (!history) return refuse(history.error());
  const double loaded = checker::wall_seconds();
  const double load_s = loaded - start;
  auto judged = check_history(*history, model, arguments.asked);
  if (!judged) return refuse(judged.error());
  const double check_s = checker::wall_seconds() - loaded;
  if (!arguments.export_path.empty())
    if (const auto written = formats::write_file(*history, arguments.export_path); !written) return refuse(written.error());
  report_skipped(*history, *judged);
  judged->json["checker"] = {{"load_s", load_s}, {"check_s", check_s}};
  judged->words += fmt::format("      checked in {:.3f} s (loaded in {:.3f} s)\n", check_s, load_s);
  return print_result(arguments, *judged);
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
