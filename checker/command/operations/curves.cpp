#include "checker/command/operations/curves.h"

#include <functional>
#include <nlohmann/json.hpp>
#include <vector>

#include "checker/cycles/generate.h"
#include "checker/linear/decide.h"
#include "checker/linear/generate.h"
#include "checker/linear/objects.h"
#include "checker/verdict/measure.h"

namespace ordeal::command {
namespace {

using Json = nlohmann::json;
using linear::Answer;
using linear::Kind;

constexpr std::uint64_t kSeed = 20261218;
constexpr linear::Limits kLimits{.seconds = 10};

struct Shape {
  std::uint32_t operations = 10'000, clients = 10, lost_per_thousand = 0;
};

struct Cost {
  double seconds = 0;
  Answer answer = Answer::unknown;
};

Cost timed(const std::function<Answer()>& check) {
  std::vector<double> took;
  Cost cost;
  while (took.size() < 5 && (took.empty() || took[0] < 0.2)) {
    const double began = checker::cpu_seconds();
    cost.answer = check();
    took.push_back(checker::cpu_seconds() - began);
  }
  cost.seconds = checker::median(took);
  return cost;
}

Result<Cost> log(const Shape& shape) {
  Random random(kSeed);
  auto ops = linear::generate_logs(shape.operations, 1, shape.clients, random);
  for (auto& op : ops)
    if (random.chance(shape.lost_per_thousand, 1000)) op.ret = linear::kNever;
  return timed([&] { return linear::check_logs(ops, 1).answer; });
}

Result<Cost> written_once(const Shape& shape) {
  Random random(kSeed);
  const auto ops = linear::generate_register(
      {.operations = shape.operations, .clients = shape.clients, .lost_per_thousand = shape.lost_per_thousand}, random);
  return timed([&] { return linear::decide(Kind::reg, ops, shape.operations + 2, kLimits).finding.answer; });
}

// Those whose histories are made as any client would record them.
Result<Cost> object(const char* model, linear::Generate what, const Shape& shape) {
  Random random(kSeed);
  what.operations = shape.operations;
  what.clients = shape.clients;
  what.lost_per_thousand = shape.lost_per_thousand;
  const auto objects = linear::objects_of(linear::generate(what, random), *linear::find_model(model), {}, {});
  if (!objects) return fail(objects.error());
  const linear::Object& one = objects->front();
  return timed([&] {
    return linear::decide(what.kind, one.ops, one.values, kLimits).finding.answer;
  });
}

Result<Cost> transactions(const Shape& shape) {
  const auto row = cycles::figures(
      {.transactions = shape.operations, .processes = shape.clients, .unanswered_per_mille = shape.lost_per_thousand}, 3, 1);
  if (!row) return fail(row.error());
  return Cost{(*row)["seconds"].get<double>(), Answer::linearizable};
}

struct Engine {
  const char* title;
  Result<Cost> (*cost)(const Shape&);
  std::uint32_t longest;  // what is worth the wait and the memory
};

constexpr Engine kEngines[] = {
    {"log", log, 10'000'000},
    {"register, values written once", written_once, 10'000'000},
    {"queue, elements enqueued once", [](const Shape& s) { return object("fifo", {.kind = Kind::fifo}, s); }, 100'000},
    {"CAS register, 5 values: search", [](const Shape& s) { return object("cas-register", {.values = 5, .cas = true}, s); }, 100'000},
    {"transactions on lists", transactions, 1'000'000},
};

struct Axis {
  const char *name, *title, *x, *note;
  std::uint32_t Shape::* varied;
  Shape rest;
  std::vector<std::uint32_t> places;
};

}  // namespace

Result<Json> curves(bool quick) {
  using Places = std::vector<std::uint32_t>;
  const Places lengths = quick ? Places{100, 1'000, 10'000} : Places{100, 1'000, 10'000, 100'000, 1'000'000, 10'000'000};
  const Places clients = quick ? Places{1, 5, 10, 20} : Places{1, 2, 5, 10, 20, 30, 40, 50};
  const Axis axes[] = {
      {"length", "Length", "operations", "10 clients, every operation completes", &Shape::operations, {}, lengths},
      {"concurrency", "Concurrency", "concurrent clients", "10,000 operations, all of which complete", &Shape::clients, {}, clients},
      {"unknowns", "Unknown outcomes", "of 1,000 operations have an unknown outcome", "1,000 operations, 5 clients", &Shape::lost_per_thousand,
       {.operations = 1'000, .clients = 5}, {0, 2, 5, 10, 20, 50, 100, 200}},
  };
  Json out = Json::array();
  for (const Axis& axis : axes) {
    Json lines = Json::array();
    for (const Engine& engine : kEngines) {
      Json points = Json::array();
      for (const std::uint32_t x : axis.places) {
        Shape shape = axis.rest;
        shape.*axis.varied = x;
        if (shape.operations > engine.longest) break;
        const auto cost = engine.cost(shape);
        if (!cost) return fail(cost.error());
        if (cost->answer == Answer::violated) return fail(Errc::internal, std::string(engine.title) + ": a valid history was rejected");
        const bool decided = cost->answer == Answer::linearizable;
        points.push_back({{"x", x}, {"seconds", cost->seconds}, {"verdict", decided ? "pass" : "unknown"}});
        if (!decided) break;
      }
      lines.push_back({{"title", engine.title}, {"points", points}});
    }
    out.push_back({{"name", axis.name}, {"title", axis.title}, {"x", axis.x}, {"note", axis.note}, {"lines", lines}});
  }
  return out;
}

}  // namespace ordeal::command
