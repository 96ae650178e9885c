#include <algorithm>
#include <nlohmann/json.hpp>

#include "broker/base/check.h"
#include "broker/base/random.h"
#include "checker/evidence/sort.h"
#include "checker/live/live.h"
#include "checker/verdict/measure.h"

namespace ordeal::checker {

using history::Function;
using history::Record;
using history::Type;

namespace {

constexpr std::size_t kWriters = 8, kPartitions = 24, kPiece = 4096;

// Half of the writers send, half read; each record is acknowledged and read within a few hundred microseconds.
std::vector<std::vector<Record>> healthy(std::uint64_t operations) {
  Random random(1);
  std::vector<std::vector<Record>> says(kWriters);
  std::vector<std::int64_t> next(kPartitions);
  const auto event = [](std::uint64_t at, Function function, Type type, std::uint64_t value, std::int64_t offset,
                        std::uint64_t object) {
    Record record;
    record.time_ns = at;
    record.function = function;
    record.type = type;
    record.object = static_cast<std::uint16_t>(object);
    record.offset = offset;
    record.set_value(value);
    return record;
  };
  for (std::uint64_t value = 0; value < operations / 2; ++value) {
    const std::uint64_t object = random.below(kPartitions), at = 1'000'000 + value * 500;
    const std::int64_t offset = next[object]++;
    auto& sender = says[value % (kWriters / 2)];
    sender.push_back(event(at - random.below(100'000), Function::send, Type::invoke, value, -1, object));
    sender.push_back(event(at + random.below(100'000), Function::send, Type::ok, value, offset, object));
    says[kWriters / 2 + value % (kWriters / 2)].push_back(
        event(at + random.below(400'000), Function::read, Type::ok, value, offset, object));
  }
  for (auto& records : says) sort_stably(records, &Record::time_ns);
  return says;
}

}  // namespace

nlohmann::json live_figures(std::uint64_t operations, int repeats) {
  const auto says = healthy(operations);
  std::vector<double> wall, cpu;
  std::uint64_t bytes = 0;
  for (int i = 0; i < repeats; ++i) {
    LiveCheck check;
    history::Header header;
    for (std::size_t p = 0; p < kPartitions; ++p) header.objects.push_back({"t", static_cast<PartitionId>(p)});
    for (std::size_t w = 0; w < kWriters; ++w) check.open(header);
    const double wall_before = wall_seconds(), cpu_before = cpu_seconds();
    for (std::size_t at = 0; at < says[0].size(); at += kPiece)
      for (std::size_t w = 0; w < kWriters; ++w) {
        const std::size_t from = at * says[w].size() / says[0].size();
        const std::size_t to = std::min(at + kPiece, says[0].size()) * says[w].size() / says[0].size();
        check.feed(w, std::span(says[w]).subspan(from, to - from));
        ORDEAL_CHECK(!check.advance(), "a valid log raised an alarm");
      }
    wall.push_back(wall_seconds() - wall_before);
    cpu.push_back(cpu_seconds() - cpu_before);
    bytes = check.bytes();
  }
  return {{"name", "live"},
          {"title", "sends and reads of a log, checked as they arrive (one thread)"},
          {"histories", 1},
          {"operations", operations},
          {"clients", kWriters},
          {"seconds", median(cpu)},
          {"wall_seconds", median(wall)},
          {"held_bytes", bytes},
          {"verdicts", {{"pass", 1}}}};
}

}  // namespace ordeal::checker
