// ordeal-load: a load generator for benchmarks. Prints one JSON object on standard output.
//
//   ordeal-load topic   --bootstrap H:P --topic T --partitions N --replication R [--topic-config k=v]...
//   ordeal-load delete  --bootstrap H:P --topic T
//   ordeal-load produce --bootstrap H:P --topic T --partitions N [--acks all --size 1024 --seconds 5 --rate 0 ...]
//   ordeal-load fetch   --bootstrap H:P --topic T --partitions N [--seconds 5]
//   ordeal-load latency --bootstrap H:P --topic T --partitions N --rate R [--acks all --seconds 5]
//
//   ordeal-load probe   --bootstrap H:P --topic T --partition 0 [--interval-us 2000 --seconds 30]
//
//   ordeal-load ready   --bootstrap H:P --topic T --partitions N --replication R [--seconds 30]
//
//   ordeal-load offsets --bootstrap H:P --topic T --partitions N --groups G
//
//   ordeal-load coordinator --bootstrap H:P --topic T --partitions N [--seconds 30]
//
//   ordeal-load rebalance --bootstrap H:P --topic T --partitions N --members M
//   ordeal-load queue --bootstrap H:P --topic T --partitions N --members M [--seconds 5]
//
//   ordeal-load limits  --address H:P --path FILE [--mb-max 1000]
//   ordeal-load limits-client --address H:P [--mb-max 1000]
//   ordeal-load pauses
//
// `produce` ends early at a SIGTERM. With --prebuilt, `produce` and `fetch` use no client library (prebuilt.h).
// `ready` waits for a first write; `probe` and `coordinator` end soon after a SIGUSR1, which says that a fault began.
// `limits` measures how fast this machine moves bytes between a new file and a socket that `limits-client` connects to.
// `pauses` measures for how long the machine stalls, until a SIGTERM.
//
// Exit: 0 measured, 3 could not measure, 64 bad usage.
#include <fmt/format.h>
#include <signal.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdio>
#include <nlohmann/json.hpp>
#include <optional>

#include "broker/base/command_line.h"
#include "workloads/load/load.h"
#include "workloads/load/machine.h"
#include "workloads/load/prebuilt.h"
#include "workloads/load/queue.h"
#include "workloads/load/rebalance.h"

using namespace ordeal;
using nlohmann::json;

namespace {

volatile sig_atomic_t stop_requested = 0;
std::atomic<std::int64_t> fault_announced{0};

struct Arguments {
  std::string command;
  load::Options options;
  std::int32_t partition = 0;
  std::int32_t interval_us = 2000;
  std::int32_t groups = 1;
  std::int32_t members = 1;
  std::string path;
  std::string address;
  bool prebuilt = false;

  bool asks_brokers() const { return !command.starts_with("limits") && command != "pauses"; }
};

std::optional<Arguments> parse_arguments(int argc, char** argv) {
  Arguments arguments;
  load::Options& options = arguments.options;
  const auto words = cli::parse(argc, argv, {
      cli::text("--bootstrap", options.bootstrap),
      cli::text("--topic", options.topic),
      cli::text("--acks", options.acks),
      cli::text("--compression", options.compression),
      cli::number("--partitions", options.partitions),
      cli::number("--replication", options.replication),
      cli::number("--size", options.size),
      cli::number("--seconds", options.seconds),
      cli::number("--rate", options.rate),
      cli::number("--linger-ms", options.linger_ms),
      cli::number("--batch-bytes", options.batch_bytes),
      cli::number("--mb-max", options.mb_max),
      cli::number("--queue-kb", options.queue_kb),
      cli::pairs("--topic-config", options.topic_configs),
      cli::pairs("--property", options.properties),
      cli::number("--partition", arguments.partition),
      cli::number("--groups", arguments.groups),
      cli::number("--members", arguments.members),
      cli::number("--interval-us", arguments.interval_us),
      cli::text("--path", arguments.path),
      cli::text("--address", arguments.address),
      cli::flag("--prebuilt", arguments.prebuilt),
  }, 1);
  if (!words) return fmt::print(stderr, "ordeal-load: {}\n", words.error().text), std::nullopt;
  if (words->empty()) return std::nullopt;
  arguments.command = words->front();
  if (arguments.command == "limits" && arguments.path.empty()) return std::nullopt;
  if (arguments.command.starts_with("limits") && arguments.address.empty()) return std::nullopt;
  if (arguments.asks_brokers() && arguments.options.bootstrap.empty()) return std::nullopt;
  if (arguments.options.partitions < 1 || arguments.options.size < 1) return std::nullopt;
  return arguments;
}

json to_json(const load::Quantiles& q) {
  return {{"p50", q.p50}, {"p90", q.p90}, {"p99", q.p99}, {"p999", q.p999}, {"max", q.max}};
}

Result<json> measure_offsets(const Arguments& arguments) {
  const auto figures = load::commit_offsets(arguments.options, arguments.groups);
  if (!figures) return fail(figures.error());
  return json{{"offsets", figures->offsets}, {"seconds", figures->seconds}};
}

Result<json> measure_coordinator(const Arguments& arguments) {
  const auto figures = load::watch_coordinator(arguments.options, [] { return fault_announced.load(); });
  if (!figures) return fail(figures.error());
  json served = json::array();
  for (const auto& one : figures->served) served.push_back({one.broker, one.since_ns});
  return json{{"served", served}, {"asked", figures->asked}, {"wrong", figures->wrong}};
}

json to_json(const load::Passage& passage) {
  return {{"mb_per_s", passage.mb_per_s}, {"cpu_s_per_gb", passage.cpu_s_per_gb}};
}

Result<json> measure_machine(const Arguments& arguments) {
  if (arguments.command == "pauses") {
    const auto pauses = load::watch_pauses([] { return stop_requested != 0; });
    return json{{"longest_ns", pauses.longest_ns}, {"longest_at_ns", pauses.longest_at_ns}};
  }
  const std::int64_t megabytes = arguments.options.mb_max <= 0 ? 1000 : arguments.options.mb_max;
  if (arguments.command == "limits-client") {
    ORDEAL_TRY(load::limits_client(arguments.address, megabytes * 1'000'000));
    return json::object();
  }
  const auto limits = load::machine_limits(arguments.address, arguments.path, megabytes * 1'000'000);
  if (!limits) return fail(limits.error());
  return json{{"receive", to_json(limits->receive)}, {"send", to_json(limits->send)}};
}

Result<json> measure(const Arguments& arguments) {
  if (!arguments.asks_brokers()) return measure_machine(arguments);
  if (arguments.command == "offsets") return measure_offsets(arguments);
  if (arguments.command == "coordinator") return measure_coordinator(arguments);
  if (arguments.command == "rebalance") {
    const auto seconds = load::rebalance(arguments.options, arguments.members);
    if (!seconds) return fail(seconds.error());
    return json{{"seconds", *seconds}};
  }
  if (arguments.command == "queue") {
    const auto figures = load::consume_share_group(arguments.options, arguments.members);
    if (!figures) return fail(figures.error());
    return json{{"records", figures->records}, {"errors", figures->errors}, {"seconds", figures->seconds}, {"cpu_s", figures->cpu_s}};
  }
  if (arguments.command == "topic" || arguments.command == "delete") {
    ORDEAL_TRY(arguments.command == "topic" ? load::make_topic(arguments.options) : load::delete_topic(arguments.options));
    return json{{"topic", arguments.options.topic}};
  }
  if (arguments.command == "produce") {
    const auto figures = arguments.prebuilt ? load::produce_prebuilt(arguments.options)
                                            : load::produce(arguments.options, [] { return stop_requested != 0; });
    if (!figures) return fail(figures.error());
    return json{{"records", figures->records},
                {"acked", figures->acked},
                {"stored", figures->stored},
                {"errors", figures->errors},
                {"seconds", figures->seconds},
                {"cpu_s", figures->cpu_s},
                {"records_per_s", figures->records_per_s},
                {"mb_per_s", figures->mb_per_s},
                {"latency_us", to_json(figures->latency_us)}};
  }
  if (arguments.command == "fetch") {
    const auto figures = arguments.prebuilt ? load::fetch_batches(arguments.options) : load::fetch(arguments.options);
    if (!figures) return fail(figures.error());
    return json{{"records", figures->records}, {"errors", figures->errors},
                {"seconds", figures->seconds}, {"records_per_s", figures->records_per_s},
                {"cpu_s", figures->cpu_s},     {"mb_per_s", figures->mb_per_s}};
  }
  if (arguments.command == "latency") {
    const auto figures = load::latency(arguments.options);
    if (!figures) return fail(figures.error());
    return json{{"acked", figures->acked},
                {"received", figures->received},
                {"errors", figures->errors},
                {"seconds", figures->seconds},
                {"cpu_s", figures->cpu_s},
                {"behind_us", figures->behind_us},
                {"ack_us", to_json(figures->ack_us)},
                {"end_to_end_us", to_json(figures->end_to_end_us)}};
  }
  if (arguments.command == "ready") {
    const auto figures = load::ready(arguments.options);
    if (!figures) return fail(figures.error());
    return json{{"ports_ns", figures->ports_ns}, {"topic_ns", figures->topic_ns}, {"acked_ns", figures->acked_ns}};
  }
  const auto figures = load::probe(
      arguments.options, arguments.partition, arguments.interval_us, [] { return stop_requested != 0; },
      [] { return fault_announced.load(); });
  if (!figures) return fail(figures.error());
  json acks = json::array();
  for (const auto& ack : figures->acks) acks.push_back({ack.sent_ns, ack.acked_ns});
  return json{{"acks", acks}, {"errors", figures->errors}};
}

}  // namespace

int main(int argc, char** argv) {
  const auto arguments = parse_arguments(argc, argv);
  static constexpr std::array<std::string_view, 14> kCommands{"topic", "delete", "produce", "fetch",       "latency", "probe",
                                                              "ready", "offsets", "coordinator", "limits", "limits-client", "pauses", "rebalance", "queue"};
  const bool known = arguments && std::ranges::find(kCommands, arguments->command) != kCommands.end();
  if (!known) {
    fmt::print(
        stderr,
        "usage: ordeal-load topic|delete|produce|fetch|latency|probe|ready|offsets|coordinator|rebalance|queue --bootstrap HOST:PORT[,..] "
        "--topic NAME --partitions N ...\n"
        "       ordeal-load limits --address HOST:PORT --path FILE [--mb-max N]\n"
        "       ordeal-load limits-client --address HOST:PORT [--mb-max N]\n"
        "       ordeal-load pauses\n"
        "example: ordeal-load produce --bootstrap 127.0.0.1:9092 --topic t --partitions 6 --acks all --size 1024\n");
    return 64;
  }
  signal(SIGTERM, [](int) { stop_requested = 1; });
  signal(SIGUSR1, [](int) { fault_announced = load::now_ns(); });
  const auto figures = measure(*arguments);
  if (!figures) {
    fmt::print(stderr, "ordeal-load: {}\n", figures.error().to_string());
    return 3;
  }
  fmt::print("{}\n", figures->dump());
  return 0;
}
