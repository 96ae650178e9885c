// ordeal-check-audit: tests the checker against a stored run. It is a development tool and not part of the wheel.
#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <exception>

#include "broker/base/command_line.h"
#include "checker/audit/audit.h"
#include "checker/evidence/run_folder.h"
#include "workloads/history/reader.h"

namespace ordeal::checker::audit {
namespace {

constexpr int kBadRun = 3;
constexpr int kBadUsage = 64;

constexpr const char* kAuditHelp = R"(ordeal-check-audit RUNDIR

Plants violations at random sites in copies of a recorded run, and counts the verdicts for each upheld guarantee.
The run directory is not changed.

  --plants N        violations per property (5)
  --property NAME   audit only this one
  --seed N          chooses the sites (1)
  --stable-wait S   audit_stable_s of the run's workload: how long its final read waits for open transactions (30)
  --json            print one JSON object

Exit: 1 a plant passed without an allowance or an upheld guarantee has no site, 3 the run cannot be read,
64 bad usage, otherwise 0.
)";

int report_error(int code, std::string_view problem) {
  fmt::print(stderr, "ordeal-check-audit: {}\n", problem);
  return code;
}

const char* result_of(const Row& row) {
  if (row.false_claim()) return "missed";
  if (row.claims_held()) return row.detected > 0 ? "detected" : "not detected";
  if (!row.reported.checked) return "not checked";
  return row.reported.promised == Promise::promised ? "not held" : "not promised";
}

void print_rows(const std::vector<Row>& rows, bool as_json) {
  nlohmann::json json = nlohmann::json::object();
  for (const Row& row : rows) {
    json[row.reported.name] = {{"result", result_of(row)}, {"planted", row.planted}, {"detected", row.detected},
                               {"unknown", row.unknown},   {"allowed", row.allowed}, {"passed", row.passed()},
                               {"misnamed", row.misnamed}, {"why", row.reported.why}};
    if (as_json) continue;
    fmt::print("{:<28} {:<13} {}\n", row.reported.name, result_of(row),
               row.claims_held()
                   ? fmt::format("{} of {}; {} failed another property, {} unknown, {} allowed, {} passed",
                                 row.detected, row.planted, row.misnamed, row.unknown, row.allowed, row.passed())
                   : row.reported.why);
  }
  if (as_json) fmt::print("{}\n", json.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
}

int run(int argc, char** argv) {
  AuditOptions options;
  bool help = false;
  bool as_json = false;
  const auto directories =
      cli::parse(argc, argv,
                 {cli::flag("-h,--help", help), cli::flag("--json", as_json),
                  cli::number("--plants", options.plants, 1), cli::text("--property", options.property),
                  cli::number("--seed", options.seed), cli::number("--stable-wait", options.stable_wait_s)},
                 1);
  if (help) {
    fmt::print("{}", kAuditHelp);
    return 0;
  }
  if (!directories) return report_error(kBadUsage, directories.error().text);
  if (directories->empty()) return report_error(kBadUsage, "name a run directory");
  const auto context = read_context(directories->front());
  if (!context) return report_error(kBadRun, context.error().text);
  const auto history = history::read_folder(directories->front() + "/history");
  if (!history) return report_error(kBadRun, history.error().text);
  const auto rows = audit_run(*history, *context, options);
  if (!rows) return report_error(kBadRun, rows.error().text);
  if (rows->empty()) return report_error(kBadUsage, "the run has no property " + options.property);
  print_rows(*rows, as_json);
  return std::ranges::any_of(*rows, &Row::false_claim) ? 1 : 0;
}

}  // namespace
}  // namespace ordeal::checker::audit

int main(int argc, char** argv) {
  try {
    return ordeal::checker::audit::run(argc, argv);
  } catch (const std::exception& problem) {
    std::fputs(problem.what(), stderr);
    return ordeal::checker::audit::kBadRun;
  }
}
