// ordeal-broker: one broker (and Raft voter) of a cluster on the real Env.
//
//   ordeal-broker --config FILE [--set key=value]... [--check-config]
//
// When it serves clients it prints `ordeal-broker ready node=1 client=10.77.0.11:9092`. SIGTERM and SIGINT shut it down
// in order: leaders move away, logs are flushed, exit 0; a second signal ends it at once. Exit: 0 clean, 1 the broker
// failed (the reason is its last line), 64 bad usage or configuration.
#include <fmt/format.h>
#include <malloc.h>
#include <signal.h>

#include <boost/asio/signal_set.hpp>
#include <cstdio>
#include <optional>

#include "broker/base/command_line.h"
#include "broker/base/config.h"
#include "broker/base/config_listeners.h"
#include "broker/base/config_text.h"
#include "broker/mutation/mutation.h"
#include "broker/real/block_cache.h"
#include "broker/real/broker_state.h"
#include "broker/real/certificates.h"
#include "broker/real/config_file.h"
#include "broker/real/real_env.h"
#include "broker/real/real_trace.h"
#include "broker/real/state_file.h"
#include "broker/server/broker.h"
#include "broker/server/listener_security.h"
#include "testbroker/supervisor.h"

using namespace ordeal;

namespace {

constexpr int kExitFailed = 1;
constexpr int kExitUsage = 64;

struct Arguments {
  std::string config;
  std::vector<std::string> sets;
  std::string state;
  std::string source;
  bool check_only = false;
};

void print_usage(std::FILE* to) {
  fmt::print(to,
             "usage: ordeal-broker --config FILE [--set key=value]... [--check-config]\n"
             "  --config FILE     a server.properties file with Kafka's setting names\n"
             "  --set key=value   override one setting; may be repeated\n"
             "  --check-config    validate the configuration and exit\n"
             "  --state FILE      write the state of the replicas to FILE, for scripted trials\n"
             "  --connect-from IP connect to the other nodes from this local address\n"
             "  --unknown-keys KEY...   print the keys that name no setting, and exit\n"
             "  --make-certificates DIR HOST...   write a test CA's certificate, a broker's and a client's, and exit\n"
             "  --cluster         supervise a test broker, whose options are a line of JSON on standard input\n"
             "  --version\n"
             "example: ordeal-broker --config server.properties --set log.retention.hours=1\n");
}

std::optional<Arguments> parse_arguments(int argc, char** argv) {
  Arguments arguments;
  const auto words = cli::parse(argc, argv, {
      cli::text("--config", arguments.config),
      cli::text("--state", arguments.state),
      cli::text("--connect-from", arguments.source),
      cli::flag("--check-config", arguments.check_only),
      {"--set", [&](const std::string& value) { return arguments.sets.push_back(value), ""; }},
  });
  if (!words) return fmt::print(stderr, "ordeal-broker: {}\n", words.error().text), std::nullopt;
  if (arguments.config.empty()) return std::nullopt;
  return arguments;
}

Result<BrokerConfig> read_config(const Arguments& arguments) {
  Result<BrokerConfig> config = real::read_config_file(arguments.config, arguments.sets);
  if (config) {
    NullTrace trace;
    real::RealEnv checking(trace, 0);
    ORDEAL_TRY(server::ListenerSecurity::check(checking.env, *config));
  }
  return config;
}

Result<std::unique_ptr<mutation::Switches>> make_switches(const BrokerConfig& config) {
  auto switches = std::make_unique<mutation::Switches>();
  for (const std::string& name : config.mutations) {
    const auto bug = mutation::find_bug(name);
    if (!bug) return fail(Errc::invalid_argument, fmt::format("ordeal.mutations: {} is not a known mutation", name));
    if (mutation::info_of(*bug).name.starts_with("cli.")) {
      return fail(Errc::invalid_argument,
                  fmt::format("ordeal.mutations: {} is a mutation of the native client, not of the broker", name));
    }
    switches->turn_on(*bug);
    if (!switches->is_on(*bug)) {
      return fail(Errc::unsupported, fmt::format("ordeal.mutations: {}: this build does not include mutations", name));
    }
  }
  return switches;
}

// The first signal shuts down in order, also while the broker is still starting; a second one ends at once.
env::Task<> stop_on_signal(real::RealScheduler* scheduler, server::Broker* broker, boost::asio::signal_set* signals) {
  env::OneShot<int> signalled(*scheduler);
  signals->async_wait([&signalled](const boost::system::error_code& error, int number) {
    if (!error) signalled.set(number);
  });
  co_await signalled.wait();
  signals->async_wait([](const boost::system::error_code& error, int number) {
    if (!error) std::_Exit(128 + number);
  });
  co_await broker->stop();
  scheduler->stop();
}

env::Task<> start(real::RealScheduler* scheduler, server::Broker* broker, const BrokerConfig* config, int* exit_code) {
  Status started = co_await broker->start();
  if (started) {
    fmt::print("ordeal-broker ready node={} client={}\n", config->node_id, config->client_listener().endpoint.to_string());
    std::fflush(stdout);
  } else if (started.error().code != Errc::closed) {  // closed: a signal came first, and stop_on_signal sees to the end
    fmt::print(stderr, "ordeal-broker: {}\n", started.error().to_string());
    *exit_code = kExitFailed;
    scheduler->stop();
  }
}

// Says at once that a switched-on bug has decided something: the broker's own account comes when it stops, and one that
// is killed right then gives none.
env::Task<> tell_first_uses(env::Env* env, const mutation::Switches* switches) {
  constexpr Duration kPause = std::chrono::milliseconds(1);
  std::vector<const mutation::BugInfo*> waiting;
  for (const mutation::BugInfo& bug : mutation::all_bugs())
    if (switches->is_on(bug.bug)) waiting.push_back(&bug);
  while (!waiting.empty()) {
    co_await env->scheduler.sleep_for(kPause);
    std::erase_if(waiting, [env, switches](const mutation::BugInfo* bug) {
      const auto count = static_cast<std::int64_t>(switches->ran(bug->bug));
      if (count > 0) env->trace.info("mutation.ran", {{"name", bug->name}, {"count", count}});
      return count > 0;
    });
  }
}

env::Task<> tell_state(env::Scheduler* scheduler, server::Broker* broker, std::string path, void (*fatal)(const Error&)) {
  real::StateFile file(path);
  const std::string host = fmt::format("n{}", broker->config().node_id);
  while (true) {
    const Instant began = scheduler->now();
    if (const Status told = file.record(began, host, real::state_of(*broker)); !told) fatal(told.error());
    co_await scheduler->sleep_for(std::clamp<Duration>(20 * (scheduler->now() - began), 2ms, 50ms));
  }
}

void block_signals(int how) {
  sigset_t set;
  sigemptyset(&set);
  sigaddset(&set, SIGTERM);
  sigaddset(&set, SIGINT);
  pthread_sigmask(how, &set, nullptr);
}

// Answers to followers have up to 10 MB each, and several are on their way to the disk.
real::BlockCache& block_cache() {
  static real::BlockCache blocks(128 << 20);
  return blocks;
}

void trim_blocks_from_now_on(env::Scheduler& scheduler) {
  block_cache().trim(32 << 20);
  scheduler.call_at(scheduler.now() + std::chrono::milliseconds(500), [&scheduler] { trim_blocks_from_now_on(scheduler); });
}

// The allocator returns only the top of its heap by itself, so closed connections and deleted topics would stay resident.
void trim_heap_from_now_on(env::Scheduler& scheduler, std::size_t peak = 0) {
  constexpr std::size_t kFreedMin = 2 << 20;
  const std::size_t used = mallinfo2().uordblks;
  const bool shrunk = used + std::max(kFreedMin, used / 8) < peak;
  if (shrunk) malloc_trim(0);
  scheduler.call_at(scheduler.now() + std::chrono::seconds(1),
                    [&scheduler, next = shrunk ? used : std::max(peak, used)] { trim_heap_from_now_on(scheduler, next); });
}

// Frames and reads have their blocks (block_cache.h). What else is large, as batches that are compressed anew, is the
// heap's: left to its defaults the allocator gives each back to the kernel and asks again, and every page is faulted in
// and zeroed anew.
void keep_large_blocks() {
  std::pmr::set_default_resource(&block_cache());
  constexpr int kLargeBlock = 32 << 20;  // glibc allows no more
  constexpr int kKeptAtTop = 6 << 20;
  mallopt(M_MMAP_THRESHOLD, kLargeBlock);
  mallopt(M_TRIM_THRESHOLD, kKeptAtTop);
}

int serve(const BrokerConfig& config, const std::string& state, const std::string& source) {
  auto switches = make_switches(config);
  if (!switches) {
    fmt::print(stderr, "ordeal-broker: {}\n", switches.error().text);
    return kExitUsage;
  }
  real::RealTrace::Options trace_options;
  trace_options.node = config.node_id;
  trace_options.file = config.trace_file;
  auto trace = real::RealTrace::open(trace_options);
  if (!trace) {
    fmt::print(stderr, "ordeal-broker: {}\n", trace.error().to_string());
    return kExitFailed;
  }
  real::RealEnv world(**trace, static_cast<std::size_t>(config.io_threads));
  world.network.connect_from(source);
  if (std::ranges::any_of(config.listeners, uses_tls, &ListenerAddress::protocol)) world.disk.stop_lending_pages();
  // A failed sync or a store that may have lost writes ends the process: it must not go on serving.
  const auto fatal = [](const Error& error) {
    fmt::print(stderr, "ordeal-broker: fatal: {}\n", error.to_string());
    std::fflush(stderr);
    std::_Exit(kExitFailed);
  };
  int exit_code = 0;
  {
    boost::asio::signal_set signals(world.scheduler.context(), SIGTERM, SIGINT);
    block_signals(SIG_UNBLOCK);
    server::Broker broker(world.env, config, **switches, fatal);
    world.scheduler.spawn(stop_on_signal(&world.scheduler, &broker, &signals), "signals");
    world.scheduler.spawn(start(&world.scheduler, &broker, &config, &exit_code), "start");
    if (!config.mutations.empty()) world.scheduler.spawn(tell_first_uses(&world.env, switches->get()), "mutations");
    if (!state.empty()) world.scheduler.spawn(tell_state(&world.scheduler, &broker, state, fatal), "state");
    trim_blocks_from_now_on(world.scheduler);
    trim_heap_from_now_on(world.scheduler);
    world.scheduler.run();
  }
  return exit_code;
}

}  // namespace

int main(int argc, char** argv) {
  signal(SIGPIPE, SIG_IGN);
  block_signals(SIG_BLOCK);  // one that comes before we listen waits instead of killing
  const std::string first = argc > 1 ? argv[1] : "";
  if (first == "--help" || first == "-h") {
    print_usage(stdout);
    return 0;
  }
  if (first == "--version") {
    fmt::print("ordeal-broker {}{}\n", ORDEAL_VERSION, ORDEAL_MUTATIONS ? " (with mutations)" : "");
    return 0;
  }
  if (first == "--cluster") return testbroker::supervise();
  if (first == "--unknown-keys") {
    for (const char* key : std::span(argv + 2, argv + argc)) {
      if (config_text::ruling_key(key) == nullptr) fmt::print("{}\n", key);
    }
    return 0;
  }
  if (first == "--make-certificates" && argc > 3) {
    const Status written = real::write_test_certificates(argv[2], {argv + 3, argv + argc});
    if (!written) fmt::print(stderr, "ordeal-broker: {}\n", written.error().text);
    return written ? 0 : kExitFailed;
  }
  const auto arguments = parse_arguments(argc, argv);
  if (!arguments) {
    print_usage(stderr);
    return kExitUsage;
  }
  const auto config = read_config(*arguments);
  if (!config) {
    fmt::print(stderr, "ordeal-broker: {}\n", config.error().text);
    return kExitUsage;
  }
  if (arguments->check_only) {
    fmt::print("ordeal-broker: {} is valid\n", arguments->config);
    return 0;
  }
  if (const std::vector<std::string> idle = given_without_meaning(*config); !idle.empty())
    fmt::print(stderr, "ordeal-broker: these Apache Kafka settings have no effect on this broker: {}\n",
               fmt::join(idle, ", "));
  keep_large_blocks();
  return serve(*config, arguments->state, arguments->source);
}
