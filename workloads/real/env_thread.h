// The real Env of a client process, whose connections use the TLS and SASL settings that the harness provides.
#pragma once

#include <boost/asio/post.hpp>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>

#include "broker/real/real_env.h"
#include "broker/security/secure_network.h"

namespace ordeal::workload {

// The Env runs on a thread of its own, so that the main thread can watch signals and print.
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
    return std::move(*shared->result);  // NOLINT(bugprone-unchecked-optional-access): the loop has waited for it
  }

  // The same for a task that `begin` returns, and for a function that does not wait.
  Status await(const std::function<env::Task<Status>()>& begin, const std::function<void()>& meanwhile = [] {}) {
    return run<Status>([&begin](env::Env&) { return begin(); }, meanwhile);
  }
  Status call(const std::function<Status()>& act) {
    return await([&act] { return as_task(&act); });
  }

 private:
  static env::Task<Status> as_task(const std::function<Status()>* act) { co_return (*act)(); }

  NullTrace trace_;
  real::RealEnv world_;
  security::SecureNetwork network_{world_.env};
  std::thread thread_;
};

}  // namespace ordeal::workload
