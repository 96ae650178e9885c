#include "broker/real/verified_pages.h"

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <bit>
#include <csignal>

#include "broker/base/check.h"

namespace ordeal::real {
namespace {

// The pages that this thread is checking.
struct GuardedPages {
  std::uintptr_t begin = 0;
  std::size_t size = 0;
  bool failed = false;
};

GuardedPages& guarded_pages() {
  thread_local GuardedPages pages;
  return pages;
}

// A truncated or unreadable file raises SIGBUS. Its pages are replaced with zeros, so that the check can finish. Any
// other SIGBUS is fatal.
void on_bus_error(int signal, siginfo_t* info, void* /*context*/) {
  GuardedPages& pages = guarded_pages();
  pages.failed = std::bit_cast<std::uintptr_t>(info->si_addr) - pages.begin < pages.size &&
                 ::mmap(std::bit_cast<void*>(pages.begin), pages.size, PROT_READ,
                        MAP_FIXED | MAP_PRIVATE | MAP_ANONYMOUS, -1, 0) != MAP_FAILED;
  if (!pages.failed && (std::signal(signal, SIG_DFL) == SIG_ERR || std::raise(signal) != 0)) ::_exit(1);
}

bool handle_bus_errors() {
  struct sigaction action{};
  action.sa_sigaction = on_bus_error;
  action.sa_flags = SA_SIGINFO;
  return ::sigaction(SIGBUS, &action, nullptr) == 0;
}

}  // namespace

bool check_mapped(ByteView mapped, const std::function<bool()>& check) {
  static const bool handled = handle_bus_errors();
  static const auto page = static_cast<std::size_t>(::sysconf(_SC_PAGESIZE));
  ORDEAL_CHECK(handled);
  const auto address = std::bit_cast<std::uintptr_t>(mapped.data());
  GuardedPages& pages = guarded_pages();
  pages = {address - address % page, address % page + mapped.size()};
  std::atomic_signal_fence(std::memory_order_seq_cst);
  const bool passed = check();
  std::atomic_signal_fence(std::memory_order_seq_cst);
  pages.size = 0;
  return passed && !pages.failed;
}

bool VerifiedRanges::verify(Range range, Time changed, Time now, const std::function<bool()>& check) {
  constexpr std::size_t kRangesMax = 64;
  if (changed != changed_ || now < since_ || now - since_ >= kLifetime || ranges_.size() >= kRangesMax) {
    clear();
    changed_ = changed;
    since_ = now;
  }
  if (std::ranges::any_of(ranges_, [&](Range one) { return one.begin <= range.begin && range.end <= one.end; }))
    return true;
  if (!check()) {
    clear();
    return false;
  }
  if (now - changed < kTick) return true;
  std::erase_if(ranges_, [&](Range other) {
    if (other.end < range.begin || range.end < other.begin) return false;
    range = {std::min(range.begin, other.begin), std::max(range.end, other.end)};
    return true;
  });
  ranges_.push_back(range);
  return true;
}

}  // namespace ordeal::real
