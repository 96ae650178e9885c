#include "workloads/client/within.h"

#include <doctest/doctest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <memory>

using namespace ordeal;
using namespace std::chrono_literals;

TEST_CASE("a process that abandoned a call keeps its exit code and runs no earlier exit handler") {
  constexpr int kOwn = 7, kOfHandler = 99;
  const auto exit_code = [](bool hangs) {
    (void)std::fflush(nullptr);
    const pid_t child = ::fork();
    if (child == 0) {
      (void)std::atexit([] { std::_Exit(kOfHandler); });
      (void)ordeal::client::within(std::chrono::seconds(hangs ? 0 : 60), [hangs] {
        if (hangs) ::pause();
      });
      std::exit(kOwn);
    }
    int status = 0;
    REQUIRE(::waitpid(child, &status, 0) == child);
    return WEXITSTATUS(status);
  };
  CHECK(exit_code(true) == kOwn);
  CHECK(exit_code(false) == kOfHandler);
}

TEST_CASE("a call that comes back has done its work") {
  int done = 0;
  CHECK(client::within(60s, [&done] { done = 1; }));
  CHECK(done == 1);
}

TEST_CASE("a call that does not come back is left to itself, and may still return later") {
  struct Gate {
    std::promise<void> open;
    std::promise<void> passed;
  };
  const auto gate = std::make_shared<Gate>();
  CHECK_FALSE(client::within(10ms, [gate] {
    gate->open.get_future().wait();
    gate->passed.set_value();
  }));
  gate->open.set_value();
  CHECK(gate->passed.get_future().wait_for(60s) == std::future_status::ready);
}
