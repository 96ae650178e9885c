#include "workloads/client/fibers.h"

#include <sys/mman.h>

#include <algorithm>
#include <boost/context/detail/fcontext.hpp>

#include "broker/base/check.h"

#if defined(__has_feature)
#if __has_feature(address_sanitizer)
#define ORDEAL_ASAN_FIBERS 1
#include <sanitizer/common_interface_defs.h>
#endif
#if __has_feature(thread_sanitizer)
#define ORDEAL_TSAN_FIBERS 1
#include <sanitizer/tsan_interface.h>
#endif
#endif

namespace ordeal::client {

// Below boost::context::fiber, which tells sanitizers of a switch only if that costs a system call.
namespace context = boost::context::detail;

namespace {

constexpr std::size_t kStackBytes = 1 << 20;  // only what is touched takes memory
constexpr std::size_t kGuardBytes = 4096;     // an overflow meets it and not somebody's data

class Stack {
 public:
  Stack() {
    memory_ = ::mmap(nullptr, kStackBytes + kGuardBytes, PROT_READ | PROT_WRITE,
                     MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_STACK, -1, 0);
    ORDEAL_CHECK(memory_ != MAP_FAILED, "no memory for a fiber's stack");
    ORDEAL_CHECK(::mprotect(memory_, kGuardBytes, PROT_NONE) == 0, "a fiber's stack cannot be guarded");
  }
  ~Stack() { ::munmap(memory_, kStackBytes + kGuardBytes); }
  Stack(const Stack&) = delete;
  Stack& operator=(const Stack&) = delete;
  char* bottom() const { return static_cast<char*>(memory_) + kGuardBytes; }

 private:
  void* memory_ = nullptr;
};

}  // namespace

struct Fibers::Fiber {
  explicit Fiber(std::function<void()> what) : body(std::move(what)) {}
#ifdef ORDEAL_TSAN_FIBERS
  ~Fiber() { __tsan_destroy_fiber(tsan_own); }
  void* tsan_own = __tsan_create_fiber(0);
  void* tsan_caller = nullptr;
#endif

  std::function<void()> body;
  Stack stack;
  context::fcontext_t own = nullptr;
  context::fcontext_t caller = nullptr;
  std::optional<env::Task<>> wanted;  // what it waits for, until its task awaits that
  bool started = false;
  bool done = false;
  bool ending = false;
  const void* caller_bottom = nullptr;  // of the stack it was entered from, for the address sanitizer
  std::size_t caller_size = 0;

  static void enter(context::transfer_t from);

  // From the caller into the body, until that waits or has ended.
  void in() {
#ifdef ORDEAL_ASAN_FIBERS
    void* fake = nullptr;
    __sanitizer_start_switch_fiber(&fake, stack.bottom(), kStackBytes);
#endif
#ifdef ORDEAL_TSAN_FIBERS
    tsan_caller = __tsan_get_current_fiber();
    __tsan_switch_to_fiber(tsan_own, 0);
#endif
    own = context::jump_fcontext(own, this).fctx;
#ifdef ORDEAL_ASAN_FIBERS
    __sanitizer_finish_switch_fiber(fake, nullptr, nullptr);
#endif
  }

  // Back to the caller; returns with the next in(), and never when the body has ended.
  void out() {
#ifdef ORDEAL_ASAN_FIBERS
    void* fake = nullptr;
    __sanitizer_start_switch_fiber(done ? nullptr : &fake, caller_bottom, caller_size);
#endif
#ifdef ORDEAL_TSAN_FIBERS
    __tsan_switch_to_fiber(tsan_caller, 0);
#endif
    caller = context::jump_fcontext(caller, nullptr).fctx;
#ifdef ORDEAL_ASAN_FIBERS
    __sanitizer_finish_switch_fiber(fake, &caller_bottom, &caller_size);
#endif
  }
};

void Fibers::Fiber::enter(context::transfer_t from) {
  auto* fiber = static_cast<Fiber*>(from.data);
  fiber->caller = from.fctx;
#ifdef ORDEAL_ASAN_FIBERS
  __sanitizer_finish_switch_fiber(nullptr, &fiber->caller_bottom, &fiber->caller_size);
#endif
  try {
    fiber->body();
  } catch (const Ended&) {
  }
  fiber->done = true;
  fiber->out();
}

Fibers::Fibers(env::Env& env) : env_(env) {}
Fibers::~Fibers() { end_all(); }

void Fibers::go_on(Fiber& fiber) {
  if (!fiber.started) {
    fiber.started = true;
    fiber.own = context::make_fcontext(fiber.stack.bottom() + kStackBytes, kStackBytes, Fiber::enter);
  }
  Fiber* const before = std::exchange(current_, &fiber);
  fiber.in();
  current_ = before;
}

env::Task<> Fibers::run(std::function<void()> body) {
  Fiber* const fiber = fibers_.emplace_back(std::make_unique<Fiber>(std::move(body))).get();
  go_on(*fiber);
  while (!fiber->done) {
    env::Task<> wanted = std::move(*fiber->wanted);
    fiber->wanted.reset();
    co_await std::move(wanted);
    go_on(*fiber);
  }
  std::erase_if(fibers_, [fiber](const auto& held) { return held.get() == fiber; });
}

void Fibers::end_all() {
  for (const auto& fiber : fibers_) {
    fiber->ending = true;
    if (fiber->started && !fiber->done) go_on(*fiber);
  }
  fibers_.clear();
}

bool Fibers::wait_if_possible(env::Task<> task) {
  Fiber* const fiber = current_;
  if (fiber == nullptr || fiber->ending) return false;
  fiber->wanted.emplace(std::move(task));
  fiber->out();
  return !fiber->ending;
}

void Fibers::wait(env::Task<> task) {
  ORDEAL_CHECK(current_ != nullptr, "only a body that runs on a fiber can wait");
  if (!wait_if_possible(std::move(task))) throw Ended{};
}

}  // namespace ordeal::client
