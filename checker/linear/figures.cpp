#include "checker/linear/figures.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <functional>
#include <nlohmann/json.hpp>

#include "checker/linear/decide.h"
#include "checker/linear/generate.h"
#include "checker/linear/objects.h"
#include "checker/verdict/measure.h"

namespace ordeal::linear {
namespace {

using Json = nlohmann::json;

constexpr std::uint64_t kSeed = 20261218;
constexpr Limits kLimits{.seconds = 60};

// Of this thread's processor time: a machine that has other work to do would measure that.
double now() { return checker::clock_seconds(CLOCK_THREAD_CPUTIME_ID); }

const char* word(Answer answer) { return answer == Answer::linearizable ? "pass" : answer == Answer::violated ? "fail" : "unknown"; }

// One large history in memory.
Json large(const char* name, const std::string& title, std::uint32_t operations, std::uint32_t clients, int repeat, const std::function<Answer()>& check) {
  std::vector<double> took;
  Answer answer = Answer::unknown;
  for (int i = 0; i < repeat; ++i) {
    const double began = now();
    answer = check();
    took.push_back(now() - began);
  }
  return {{"name", name}, {"title", title}, {"histories", 1}, {"operations", operations}, {"clients", clients}, {"seconds", checker::median(took)},
          {"verdicts", {{word(answer), 1}}}, {"peak_rss", checker::peak_rss()}};
}

// Several small ones, which can be written to files as well.
struct Batch {
  const char* name;
  const char* title;
  Generate what;
  int histories = 1;
  int planted_of_ten = 0;
  bool vary = false;  // from 70 to 90 operations, up to 19 of them without an answer
};

struct Made {
  formats::History history;
  std::vector<Object> objects;
};

Result<Made> make(const Batch& batch, int number) {
  Random random(kSeed + static_cast<std::uint64_t>(number));
  Generate what = batch.what;
  if (batch.vary) {
    what.operations = static_cast<std::uint32_t>(70 + random.below(21));
    what.lost_per_thousand = static_cast<std::uint32_t>(random.below(200));
  }
  Made made{generate(what, random), {}};
  if (number % 10 < batch.planted_of_ten) static_cast<void>(plant(made.history, what, random));
  auto objects = objects_of(made.history, *find_model("cas-register"), {}, {});
  if (!objects) return fail(objects.error());
  made.objects = std::move(*objects);
  return made;
}

// Histories judged one after the other, which make up one row.
struct Tally {
  int repeat = 7;
  int histories = 0;
  std::uint64_t operations = 0;
  double total = 0, slowest = 0;
  std::map<std::string, int> verdicts{};
  Json files = Json::array();

  // `file`: where another judge finds the same history; empty: nowhere.
  void judge(const Made& made, const std::string& file) {
    std::vector<double> took;
    Answer answer = Answer::unknown;
    for (int turn = 0; turn < repeat && (turn == 0 || took[0] < 5); ++turn) {
      const double began = now();
      answer = decide(Kind::reg, made.objects[0].ops, made.objects[0].values, kLimits).finding.answer;
      took.push_back(now() - began);
    }
    const double middle = checker::median(took);
    ++histories;
    operations += made.history.operations.size();
    total += middle;
    slowest = std::max(slowest, middle);
    ++verdicts[word(answer)];
    if (!file.empty()) files.push_back({{"file", file}, {"verdict", word(answer)}, {"seconds", middle}});
  }

  Json row(const char* name, const char* title, std::uint32_t clients) const {
    return {{"name", name}, {"title", title}, {"histories", histories}, {"operations", operations}, {"clients", clients}, {"seconds", total},
            {"slowest", slowest}, {"verdicts", verdicts}, {"peak_rss", checker::peak_rss()}, {"files", files}};
  }
};

Result<Json> measure(const Batch& batch, const FigureOptions& options) {
  Tally tally{.repeat = options.quick ? 3 : 7};
  const std::string folder = options.write.empty() ? "" : options.write + "/" + batch.name;
  if (!folder.empty()) std::filesystem::create_directories(folder);
  for (int i = 0; i < batch.histories; ++i) {
    const auto made = make(batch, i);
    if (!made) return fail(made.error());
    const std::string file = folder.empty() ? "" : fmt::format("{}/{:04}.jsonl", folder, i);
    if (!file.empty()) ORDEAL_TRY(formats::write_file(made->history, file));
    tally.judge(*made, file);
  }
  Json row = tally.row(batch.name, batch.title, batch.what.clients);
  if (!folder.empty()) row["folder"] = folder;
  return row;
}

Generate reg(std::uint32_t operations, std::uint32_t clients, std::uint32_t values, bool cas, std::uint32_t lost = 0) {
  return {.kind = Kind::reg, .operations = operations, .clients = clients, .values = values, .cas = cas, .lost_per_thousand = lost};
}

}  // namespace

Result<Json> figures(const FigureOptions& options) {
  Json rows = Json::array();
  const std::uint32_t many = options.quick ? 1'000'000 : 10'000'000;
  const int repeat = options.quick ? 3 : 7;
  if (!options.only_written) {
    rows.push_back(log_figures(many, repeat));
    Random random(kSeed);
    const std::vector<Op> ops = generate_register(reg(many, 50, 0, false, 10), random);
    const std::uint32_t values = many / 2 + 2;
    rows.push_back(large("register", "register, each value written once, 1 % unknown outcomes", many, 50, repeat,
                         [&] { return decide(Kind::reg, ops, values, kLimits).finding.answer; }));
  }
  const Batch batches[] = {
      {"cas-small", "CAS register, 5 values, 70 to 90 operations, up to 19 unknown outcomes", reg(80, 5, 5, true), 102, 5, true},
      {"cas-10", "CAS register, 5 values", reg(10'000, 10, 5, true)},
      {"cas-20", "CAS register, 5 values", reg(10'000, 20, 5, true)},
      {"unique-10", "register, each value written once", reg(10'000, 10, 0, false)},
      {"unique-20", "register, each value written once", reg(10'000, 20, 0, false)},
      {"stale-20", "register, each value written once, one stale read", reg(2'000, 20, 0, false), 1, 10},
      {"lost-5", "register, each value written once, one stale read, 17 unknown outcomes", reg(1'000, 5, 0, false, 17), 1, 10},
      {"mixed-few", "CAS register, 4 values, half with a stale read", reg(60, 5, 4, true, 40), options.quick ? 100 : 400, 5},
      {"mixed-unique", "CAS register, each value written once, half with a stale read", reg(60, 5, 0, true, 40), options.quick ? 100 : 400, 5},
  };
  for (const Batch& batch : batches) {
    auto row = measure(batch, options);
    if (!row) return fail(row.error());
    rows.push_back(std::move(*row));
  }
  return Json{{"rows", rows}};
}

Result<Json> recorded_figures(const std::string& folder, int repeat) {
  std::vector<std::string> files;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(folder, error))
    if (entry.path().extension() == ".log") files.push_back(entry.path().string());
  if (error) return fail(Errc::io, folder + ": " + error.message());
  std::ranges::sort(files);
  constexpr formats::Semantics kEtcd{.failed_cas_observed = true};
  Tally tally{.repeat = repeat};
  for (const std::string& file : files) {
    auto history = formats::read_file(file, formats::Format::log, kEtcd);
    if (!history) return fail(history.error());
    if (history->operations.empty()) continue;  // of a cluster that never started
    auto objects = objects_of(*history, *find_model("cas-register"), kEtcd, {});
    if (!objects) return fail(objects.error());
    if (objects->size() != 1) return fail(Errc::invalid_argument, file + ": one register was expected");
    tally.judge({std::move(*history), std::move(*objects)}, file);
  }
  if (tally.histories == 0) return fail(Errc::invalid_argument, folder + ": there is no log of a Jepsen test");
  return tally.row("etcd", "CAS register: etcd's, as Jepsen recorded it", 5);
}

Json log_figures(std::uint32_t operations, int repeat) {
  constexpr std::uint32_t kLogs = 64, kClients = 16;
  Random random(kSeed);
  const std::vector<LogOp> ops = generate_logs(operations, kLogs, kClients, random);
  return large("log", "log, 64 partitions, half appends, half reads of the end", operations, kClients, repeat, [&] { return check_logs(ops, kLogs).answer; });
}

}  // namespace ordeal::linear
