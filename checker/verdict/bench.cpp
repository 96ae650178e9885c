// Figures of the checker itself: load and check told apart, medians of several runs. A child process generates, so the
// peak memory printed is the judge's alone.
#include "checker/verdict/bench.h"

#include <fmt/format.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdio>
#include <filesystem>

#include "checker/properties/story.h"
#include "checker/verdict/check.h"
#include "checker/verdict/measure.h"
#include "workloads/history/reader.h"

namespace ordeal::checker {
namespace {

Status generate_in_child(const std::string& folder, std::uint64_t operations) {
  std::fflush(stdout);
  const pid_t child = ::fork();
  if (child < 0) return fail(Errc::io, "cannot fork");
  if (child == 0) {
    const auto done = generate_history(folder, operations);
    if (!done) fmt::print(stderr, "{}\n", done.error().to_string());
    ::_exit(done ? 0 : 1);
  }
  int status = 0;
  ::waitpid(child, &status, 0);
  if (!WIFEXITED(status) || WEXITSTATUS(status) != 0) return fail(Errc::io, "the generator failed");
  return {};
}

Status measure(const std::string& folder, std::uint64_t operations, int repeats, unsigned threads, bool json) {
  ORDEAL_TRY(generate_in_child(folder, operations));
  std::vector<double> load, judge, cpu;
  std::uint64_t records = 0;
  Verdict verdict;
  for (int i = 0; i < repeats; ++i) {
    const double start = wall_seconds();
    auto history = history::read_folder(folder);
    if (!history) return fail(history.error());
    load.push_back(wall_seconds() - start);
    records = history->records();
    const double loaded = wall_seconds();
    const double cpu_before = cpu_seconds();
    Options options;
    options.threads = threads;
    auto result = check(*history, Context{}, options);
    if (!result) return fail(result.error());
    judge.push_back(wall_seconds() - loaded);
    cpu.push_back(cpu_seconds() - cpu_before);
    verdict = std::move(*result);
  }
  if (verdict.outcome != Outcome::pass)
    return fail(Errc::internal, "the generated history did not pass: " + verdict.sentence);
  const auto done = static_cast<double>(verdict.counts.operations);
  const double rate = done / median(judge);
  const double bytes = static_cast<double>(peak_rss()) / done;
  if (json) {
    fmt::print("{}\n", nlohmann::json{{"operations", verdict.counts.operations},
                                      {"records", records},
                                      {"load_s", median(load)},
                                      {"check_s", median(judge)},
                                      {"check_cpu_s", median(cpu)},
                                      {"ops_per_s", rate},
                                      {"bytes_per_op", bytes},
                                      {"peak_rss", peak_rss()},
                                      {"threads", threads},
                                      {"repeats", repeats}}
                           .dump());
  } else {
    fmt::print(
        "{:>12} operations ({} records): load {:.3f} s, check {:.3f} s (CPU time {:.3f} s, {} ops/s), {:.0f} "
        "bytes/op, peak {:.2f} GiB (median of {}, {} threads)\n",
        grouped(verdict.counts.operations), grouped(records), median(load), median(judge), median(cpu),
        grouped(static_cast<std::uint64_t>(rate)), bytes, static_cast<double>(peak_rss()) / (1 << 30), repeats,
        threads);
  }
  return {};
}

}  // namespace

Status run_bench(std::uint64_t operations, int repeats, unsigned threads, const std::string& temp, bool json) {
  std::string folder = temp + "/ordeal-bench-XXXXXX";
  if (::mkdtemp(folder.data()) == nullptr) return fail(Errc::io, folder + ": cannot be created");
  const auto done = measure(folder, operations, repeats, threads, json);
  std::filesystem::remove_all(folder);
  return done;
}

}  // namespace ordeal::checker
