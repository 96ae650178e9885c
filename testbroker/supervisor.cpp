#include "testbroker/supervisor.h"

#include <fmt/format.h>
#include <openssl/rand.h>
#include <sys/signalfd.h>

#include <csignal>

#include "broker/base/json.h"
#include "broker/real/readable.h"
#include "testbroker/control.h"
#include "testbroker/http.h"

namespace ordeal::testbroker {
namespace {

constexpr int kExitHarness = 3;
constexpr int kExitBadUsage = 64;

// The parent may have gone, in which case the end of the input stops the cluster.
void print_line(const json& message) {
  std::fputs((message.dump(-1, ' ', false, json::error_handler_t::replace) + "\n").c_str(), stdout);
  std::fflush(stdout);
}

int report(const Failure& failure) {
  print_line(failure.to_json());
  return failure.blame == Blame::usage ? kExitBadUsage : kExitHarness;
}

json read_line() {
  std::string line;
  for (char next = 0; ::read(STDIN_FILENO, &next, 1) == 1 && next != '\n';) line += next;
  json parsed = try_json(line);
  if (parsed.is_discarded()) throw usage("standard input has no line of JSON", "see docs/internals/test-broker.md");
  return parsed;
}

nemesis::Fd stop_signals() {
  sigset_t signals;
  ::sigemptyset(&signals);
  for (const int number : {SIGINT, SIGTERM, SIGHUP}) ::sigaddset(&signals, number);
  ::sigprocmask(SIG_BLOCK, &signals, nullptr);
  return nemesis::Fd(::signalfd(-1, &signals, SFD_CLOEXEC));
}

std::string new_secret() {
  Uuid random;
  const int result = ::RAND_bytes(random.bytes.data(), random.bytes.size());
  ORDEAL_CHECK(result == 1, "there is no source of randomness");
  return "/" + random.to_string();
}

class Supervisor {
 public:
  explicit Supervisor(Options options) : options_(std::move(options)) {
    std::optional<nemesis::Companion> proxy;
    if (options_.uses_proxy) proxy = start_proxy();
    world_ = std::make_unique<real::RealEnv>(trace_, 1);
    // Every requested port is bound before the first free one is picked.
    if (options_.control.port != 0) listen_for_control();
    std::vector<Addresses> addresses = Addresses::reserve(options_, 1, options_.nodes);
    if (options_.control.port == 0) listen_for_control();
    directory_ = std::make_unique<Directory>(options_);
    Settings generated;
    if (options_.awaits_settings) {
      const json hosts = json::array(
          {"localhost", kLoopback, reachable(addresses[0].client().outer.host), addresses[0].advertised.host});
      print_line({{"data", directory_->path()}, {"hosts", hosts}});
      const json given = read_line();
      const requests::Arguments arguments("the second line", given, {"settings", "certificates"});
      generated = arguments.texts("settings");
      options_.certificates = arguments.text("certificates", "");
    }
    cluster_ = std::make_unique<Cluster>(*world_, options_, *directory_, std::move(generated), std::move(addresses),
                                         std::move(proxy));
    control_ = std::make_unique<Control>(world_->scheduler, *cluster_);
  }

  [[noreturn]] void run() {
    world_->scheduler.spawn(stop_at_signal(), "signals");
    world_->scheduler.spawn(stop_at_end_of_input(), "input");
    world_->scheduler.spawn(start(), "start");
    world_->scheduler.run();
    cluster_->stop();
    directory_.reset();
    if (failure_) std::_Exit(report(*failure_));  // only now, so that the parent finds nothing left
    std::_Exit(0);                                // the suspended tasks need no destruction
  }

 private:
  void listen_for_control() {
    auto listener = world_->network.listen(options_.control);
    if (!listener) {
      throw Failure(Blame::cluster, fmt::format("--control {}: {}", options_.control_text, listener.error().text),
                    "choose another address, or use --control 0 for a free port");
    }
    listener_ = std::move(*listener);
  }

  env::Task<> start() {
    try {
      co_await cluster_->start();
    } catch (const Failure& failure) {
      failure_ = failure;
      co_return world_->scheduler.stop();
    }
    const HttpService service{options_.control_text.empty() ? new_secret() : "", Control::routes(),
                              std::bind_front(&Control::respond, control_.get())};
    const Endpoint at{is_unspecified(options_.control.host) ? "localhost" : options_.control.host,
                      listener_->local().port};
    json facts = cluster_->description();
    facts["control"] = "http://" + address_text(at) + service.secret;
    world_->scheduler.spawn(serve_http(&world_->scheduler, std::move(listener_), service), "http");
    world_->scheduler.spawn(control_->watch_nodes(), "nodes");
    print_line(facts);
  }

  env::Task<> stop_at_signal() {
    co_await real::until_readable(&world_->scheduler, signals_.get());
    world_->scheduler.stop();
  }

  env::Task<> stop_at_end_of_input() {
    for (char ignored = 0;;) {
      co_await real::until_readable(&world_->scheduler, STDIN_FILENO);
      if (::read(STDIN_FILENO, &ignored, 1) <= 0) co_return world_->scheduler.stop();
    }
  }

  Options options_;
  nemesis::Fd signals_ = stop_signals();
  NullTrace trace_;
  std::unique_ptr<real::RealEnv> world_;
  std::unique_ptr<env::Listener> listener_;
  std::unique_ptr<Directory> directory_;
  std::unique_ptr<Cluster> cluster_;
  std::unique_ptr<Control> control_;
  std::optional<Failure> failure_;
};

}  // namespace

int supervise() {
  ::setsid();  // a signal to the parent's process group must not end this process before it has cleaned up
  ::signal(SIGCHLD, SIG_DFL);  // if it were ignored, the nodes could not be waited for
  try {
    Supervisor(Options::parse(read_line())).run();
  } catch (const Failure& failure) {
    return report(failure);
  }
}

}  // namespace ordeal::testbroker
