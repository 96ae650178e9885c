// What the commands share: the Env beside the main thread, and the lines on standard output.
#pragma once

#include <boost/asio/post.hpp>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <thread>

#include "broker/real/real_env.h"
#include "broker/security/secure_network.h"
#include "workloads/client/protocol.h"
#include "workloads/config/config.h"

namespace ordeal::program {

// The Env on a thread of its own, so that the main thread can watch signals and print.
class EnvThread {
 public:
  EnvThread();
  ~EnvThread() {
    world_.scheduler.stop();
    thread_.join();
  }
  env::Env& env() { return network_.env(); }

  // Runs `make(env)` on the run queue and waits for it, calling `meanwhile` about twice a second.
  template <class T, class Make>
  T run(Make make, const std::function<void()>& meanwhile) {
    struct Shared {
      std::mutex mutex;
      std::condition_variable ended;
      std::optional<T> result;
    };
    auto shared = std::make_shared<Shared>();
    boost::asio::post(world_.scheduler.context(), [this, make, shared] {
      auto body = [](Make inner, env::Env* env, std::shared_ptr<Shared> into) -> env::Task<> {
        T value = co_await inner(*env);
        const std::lock_guard lock(into->mutex);
        into->result.emplace(std::move(value));
        into->ended.notify_all();
      };
      world_.scheduler.spawn(body(make, &env(), shared), "main");
    });
    std::unique_lock lock(shared->mutex);
    while (!shared->ended.wait_for(lock, std::chrono::milliseconds(500), [&] { return shared->result.has_value(); })) {
      lock.unlock();
      meanwhile();
      lock.lock();
    }
    return std::move(*shared->result);
  }

  // The same for a task that `begin` returns, and for what does not wait.
  Status await(const std::function<env::Task<Status>()>& begin, const std::function<void()>& meanwhile = [] {}) {
    return run<Status>([&begin](env::Env&) { return begin(); }, meanwhile);
  }
  Status call(const std::function<Status()>& act) {
    return await([&act]() -> env::Task<Status> { co_return act(); });
  }

 private:
  NullTrace trace_;
  real::RealEnv world_;
  security::SecureNetwork network_{world_.env};
  std::thread thread_;
};

void say(const nlohmann::json& line);
void say_done(const workload::LogConfig& config);  // and before that how often each known bug ran
int harness_failure(const Error& error);  // says it, and is the exit code

// Before the first history is begun: the headers say which versions were spoken.
void learn_versions(EnvThread& world, workload::LogConfig& config, const std::string& kind, client::Speaks speaks);

}  // namespace ordeal::program
