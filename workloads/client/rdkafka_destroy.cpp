// Replaces the C library's __assert_fail; the header explains why.
#include "workloads/client/rdkafka_destroy.h"

#include <dlfcn.h>
#include <unistd.h>

#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <string_view>

#include "workloads/client/within.h"

namespace ordeal::client {
namespace {

std::atomic<int>& destructions_under_way() {
  static std::atomic<int> count = 0;
  return count;
}

}  // namespace

void destroy_rd_producer(rd_kafka_t* handle, std::shared_ptr<void> used) {
  constexpr Duration kDestroyTimeout = std::chrono::seconds(3);
  (void)within(kDestroyTimeout, [handle, used = std::move(used)] {
    ++destructions_under_way();
    rd_kafka_destroy(handle);
    --destructions_under_way();
  });
}

}  // namespace ordeal::client

// NOLINTBEGIN(bugprone-reserved-identifier,readability-identifier-naming,readability-inconsistent-declaration-parameter-name)
extern "C" [[gnu::visibility("default")]] void __assert_fail(const char* assertion, const char* file, unsigned line,
                                                             const char* function) noexcept {
  if (ordeal::client::destructions_under_way() > 0 && std::string_view(assertion) == "rk->rk_eos.txn_req_cnt > 0") {
    (void)std::fputs("librdkafka failed its txn_req_cnt assertion while closing a producer; continuing\n", stderr);
    while (true) ::pause();
  }
  using Usual = void (*)(const char*, const char*, unsigned, const char*);
  if (void* usual = ::dlsym(RTLD_NEXT, "__assert_fail"))
    reinterpret_cast<Usual>(usual)(assertion, file, line, function);
  std::abort();
}
// NOLINTEND(bugprone-reserved-identifier,readability-identifier-naming,readability-inconsistent-declaration-parameter-name)
