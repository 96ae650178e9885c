// ordeal-workload: the clients of a trial, in one process per client host.
//
// Status lines (JSON) go to standard output; SIGTERM and SIGINT stop the sending, outcomes are then awaited.
// Exit: 0 done, 2 the audit could not prove every end, 3 something of ours failed, 64 bad usage.
#include <fmt/format.h>

#include <optional>
#include <set>

#include "broker/base/command_line.h"
#include "workloads/config/config_fields.h"
#include "workloads/program/commands/commands.h"
#include "workloads/program/kinds.h"

using namespace ordeal;
using namespace ordeal::program;

namespace {

void print_usage() {
  std::string workloads;
  for (const auto* kind : workload::workload_kinds()) workloads += fmt::format("  {:5}  {}\n", kind->name, kind->about);
  fmt::print(stderr,
             "usage: ordeal-workload WORKLOAD|full|settings|audit|sample --config FILE --out DIR [--host NAME]\n"
             "       ordeal-workload watch --config FILE --out FILE\n"
             "       ordeal-workload feed|follow|transcript --config FILE --out FILE\n"
             "       ordeal-workload probe HOST:PORT,...\n"
             "       ordeal-workload script --config FILE --out DIR --host NAME --orders FILE --state FILE\n"
             "       ordeal-workload scenario|models JSON\n"
             "       ordeal-workload check WORKLOAD FILE\n"
             "       ordeal-workload move HOST:PORT,... JSON\n"
             "       ordeal-workload balance < JSON\n"
             "       ordeal-workload credentials FILE\n"
             "       ordeal-workload token KEY_FILE CLAIMS\n"
             "  token  sign a JWT, and print it with its key set as JSON; a missing key is generated\n"
             "  credentials  validate a Java client's security settings, and print them as JSON\n"
             "  move, balance  reassign one replica for a fault; plan the reassignments of `ordeal balance`\n"
             "  check  validate a configuration; print the error and the fields common to all workloads as JSON\n"
             "  script  run one client that executes a script; workloads also accept --orders and --state\n"
             "  models  compare the responses to random requests with models of the protocol, until SIGTERM\n"
             "  scenario  print the workload and broker settings of a scenario, with their defaults\n"
             "{}"
             "  full   run several workloads concurrently, each on its own topics\n"
             "  settings  print the effective settings of brokers and topics\n"
             "  watch  trace leadership changes until SIGTERM, for brokers that write no trace\n"
             "  feed   produce an application's inputs from the file until SIGTERM\n"
             "  follow, transcript  record every batch of every topic: until SIGTERM; up to the verified end offsets\n"
             "  probe  exit 0 if librdkafka can connect to these brokers; otherwise print the reason and exit 2\n"
             "  audit  read every partition up to its verified end offset with the native client\n"
             "  sample  like audit, but only up to the current end offsets, while clients are writing\n"
             "example: ordeal-workload log --config workload.json --out runs/latest/history --host c1\n",
             workloads);
}

int run_check(const std::string& name, const std::string& path) {
  const auto config = workload::load_config(path, workload::section_names());
  const auto chosen = config ? workload::choose_workload(name, *config, path) : fail(config.error());
  nlohmann::json result{{"error", chosen ? "" : chosen.error().text}};
  for (const auto& [field, setter] : workload::config_fields({})) result["fields"].push_back(field);
  fmt::print("{}\n", result.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
  return chosen ? 0 : kExitUsage;
}

std::optional<Arguments> parse_arguments(int argc, char** argv) {
  Arguments arguments;
  const auto words = cli::parse(argc, argv, {
      cli::text("--config", arguments.config),
      cli::text("--out", arguments.out),
      cli::text("--orders", arguments.orders),
      cli::flag("--planned", arguments.planned),
      cli::text("--state", arguments.state),
      cli::text("--host", arguments.host),
  }, 1);
  if (!words) return fmt::print(stderr, "ordeal-workload: {}\n", words.error().text), std::nullopt;
  if (!words->empty()) arguments.command = words->front();
  static const std::set<std::string> others{"audit", "feed", "follow", "sample", "script", "settings", "transcript", "watch"};
  const bool known = workload::is_workload(arguments.command) || others.contains(arguments.command);
  if (!known || arguments.config.empty() || arguments.out.empty()) return std::nullopt;
  return arguments;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc == 2 && (std::string(argv[1]) == "--help" || std::string(argv[1]) == "-h")) {
    print_usage();
    return 0;
  }
  if (argc == 3 && std::string(argv[1]) == "probe") return run_probe(argv[2]);
  if (argc == 3 && std::string(argv[1]) == "credentials") return run_credentials(argv[2]);
  if (argc == 3 && std::string(argv[1]) == "scenario") return run_scenario(argv[2]);
  if (argc == 3 && std::string(argv[1]) == "models") return run_models(argv[2], block_signals());
  if (argc == 4 && std::string(argv[1]) == "token") return run_token(argv[2], argv[3]);
  if (argc == 4 && std::string(argv[1]) == "check") return run_check(argv[2], argv[3]);
  if (argc == 4 && std::string(argv[1]) == "move") return run_move(argv[2], argv[3]);
  if (argc == 2 && std::string(argv[1]) == "balance") return run_balance();
  const auto arguments = parse_arguments(argc, argv);
  if (!arguments) {
    print_usage();
    return kExitUsage;
  }
  if (arguments->command == "watch") return run_watch(*arguments, block_signals());
  const auto config = workload::load_config(arguments->config, workload::section_names());
  if (!config) {
    fmt::print(stderr, "ordeal-workload: {}\n", config.error().text);
    return kExitUsage;
  }
  if (workload::is_workload(arguments->command)) {  // before anything is started
    const auto chosen = workload::choose_workload(arguments->command, *config, arguments->config);
    if (!chosen) {
      fmt::print(stderr, "ordeal-workload: {}\n", chosen.error().text);
      return kExitUsage;
    }
  }
  const int signals = block_signals();
  if (arguments->command == "script") return run_script_client(*arguments, *config, signals);
  if (arguments->command == "feed") return run_feed(*arguments, *config, signals);
  if (arguments->command == "follow" || arguments->command == "transcript") return run_transcript(*arguments, *config, signals);
  if (arguments->command == "settings") return run_settings(*config);
  const bool audits = arguments->command == "audit" || arguments->command == "sample";
  return audits ? run_audit(*arguments, *config) : run_clients(*arguments, *config, signals);
}
