#include "workloads/client/rdkafka_polling.h"

#include <dlfcn.h>
#include <doctest/doctest.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/resource.h>

#include <thread>

namespace ordeal::client {
namespace {

constexpr int kEmptyPolls = 40;

// Returns how often a thread with this name slept in calls that a shared library would make.
long sleeps_while_polling(const char* thread_name) {
  const auto poll_of_libraries = reinterpret_cast<int (*)(pollfd*, nfds_t, int)>(::dlsym(RTLD_DEFAULT, "poll"));
  rusage usage{};
  std::thread([&] {
    ::prctl(PR_SET_NAME, thread_name);
    for (int i = 0; i < kEmptyPolls; ++i) CHECK(poll_of_libraries(nullptr, 0, 0) == 0);
    ::getrusage(RUSAGE_THREAD, &usage);
  }).join();
  return usage.ru_nvcsw;
}

TEST_CASE("only librdkafka's threads are put to sleep when they poll in a loop") {
  limit_busy_polling();
  CHECK(sleeps_while_polling("rdk:broker1") > kEmptyPolls / 2);
  CHECK(sleeps_while_polling("worker") < kEmptyPolls / 2);
}

}  // namespace
}  // namespace ordeal::client
