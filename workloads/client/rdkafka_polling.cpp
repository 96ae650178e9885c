#include "workloads/client/rdkafka_polling.h"

#include <dlfcn.h>
#include <poll.h>
#include <sys/prctl.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <string_view>

#include "broker/base/check.h"

namespace ordeal::client {
namespace {

constexpr int kEmptyPollsPerMs = 4;
constexpr int kBusyPollTimeoutMaxMs = 5;

std::atomic<bool>& is_polling_limited() {
  static std::atomic<bool> limited = false;
  return limited;
}

bool is_librdkafka_thread() {
  std::array<char, 16> name{};
  return ::prctl(PR_GET_NAME, name.data()) == 0 && std::string_view(name.data()).starts_with("rdk:");
}

}  // namespace

void limit_busy_polling() { is_polling_limited() = true; }

// These replace the C library's functions in the whole process. A fortified build of librdkafka calls the second.
extern "C" int limited_poll(pollfd* files, nfds_t count, int timeout_ms) __asm__("poll");
extern "C" int limited_checked_poll(pollfd* files, nfds_t count, int timeout_ms,
                                    std::size_t size) __asm__("__poll_chk");

int limited_poll(pollfd* files, nfds_t count, int timeout_ms) {
  static const auto next_poll = reinterpret_cast<decltype(&limited_poll)>(::dlsym(RTLD_NEXT, "poll"));
  thread_local const bool of_librdkafka = is_librdkafka_thread();
  thread_local int empty_polls = 0;
  const bool is_busy = timeout_ms == 0 && of_librdkafka && is_polling_limited();
  if (is_busy) timeout_ms = empty_polls / kEmptyPollsPerMs;
  const int ready = next_poll(files, count, timeout_ms);
  empty_polls = is_busy && ready == 0 ? std::min(empty_polls + 1, kEmptyPollsPerMs * kBusyPollTimeoutMaxMs) : 0;
  return ready;
}

int limited_checked_poll(pollfd* files, nfds_t count, int timeout_ms, std::size_t size) {
  ORDEAL_CHECK(count <= size / sizeof(pollfd), "poll() got {} bytes for {} files", size, count);
  return limited_poll(files, count, timeout_ms);
}

}  // namespace ordeal::client
