// libordeal-clock.so: loaded through LD_PRELOAD, it skews a process's clocks as its host's clock page says.
//
// The kernel knows only the machine's time. So a deadline is converted into the machine's time, and a timeout
// is scaled by the drift. A change of the clock does not wake a thread that already waits.
//
// It is also loaded in users' containers, whose C library may be musl or an older glibc.
#include <dlfcn.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <threads.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <ctime>

#include "faults/real/clocks/clock_page.h"

// Calls the C library's function of that name.
#define REAL(name)                                            \
  [] {                                                        \
    static std::atomic<void*> found = nullptr;                \
    if (found == nullptr) found = ::dlsym(RTLD_NEXT, #name);  \
    return reinterpret_cast<decltype(&::name)>(found.load()); \
  }()

namespace {

using ordeal::nemesis::ClockPage;
using ordeal::nemesis::ClockSkews;

constexpr std::int64_t kSecond = 1'000'000'000;
constexpr std::int64_t kSecondsMax = 4'000'000'000;  // later deadlines mean "never", and would overflow

ClockPage* page = nullptr;

[[gnu::constructor]] void map_page() {
  const char* const path = std::getenv(ordeal::nemesis::kClockVariable);
  const int fd = path == nullptr ? -1 : ::open(path, O_RDWR | O_CLOEXEC);
  if (fd < 0) return;  // the nemesis notices that the process has not mapped the page
  void* const mapped = ::mmap(nullptr, sizeof(ClockPage), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  ::close(fd);
  if (mapped != MAP_FAILED) page = static_cast<ClockPage*>(mapped);
}

std::int64_t nanos(const timespec& time) { return std::min(time.tv_sec, kSecondsMax) * kSecond + time.tv_nsec; }

timespec split(std::int64_t time) { return {time / kSecond, time % kSecond}; }

std::int64_t machine_time(clockid_t clock) {
  timespec time{};
  REAL(clock_gettime)(clock, &time);
  return nanos(time);
}

bool is_wall(clockid_t clock) {
  return clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE || clock == CLOCK_TAI;
}

bool is_monotonic(clockid_t clock) { return clock == CLOCK_MONOTONIC || clock == CLOCK_MONOTONIC_COARSE; }

std::int64_t host_time(clockid_t clock) {
  const std::int64_t time = machine_time(clock);
  const std::uint64_t generation = page == nullptr ? 0 : page->generation.load(std::memory_order_acquire);
  if (generation == 0) return time;
  const ClockSkews skews = page->slots[generation % 2];
  std::atomic<std::uint64_t>& read = is_wall(clock) ? page->wall_read : page->monotonic_read;
  if (read.load(std::memory_order_relaxed) < generation) read = generation;
  return time + (is_wall(clock) ? skews.wall.at(machine_time(CLOCK_MONOTONIC)) : skews.monotonic.at(time));
}

// The machine's time that passes while the host's monotonic clock advances by `timeout`.
std::int64_t scaled(std::int64_t timeout) {
  const std::int64_t ppm = page == nullptr ? 0 : page->slots[page->generation % 2].monotonic.ppm;
  if (ppm == 0 || timeout <= 0) return timeout;
  return static_cast<std::int64_t>(static_cast<double>(timeout) * 1e6 / static_cast<double>(1'000'000 + ppm)) + 1;
}

int scaled_ms(int timeout) {
  return timeout <= 0 ? timeout
                      : static_cast<int>(
                            std::min<std::int64_t>((scaled(timeout * 1'000'000L) + 999'999) / 1'000'000, INT32_MAX));
}

// Timers and condition variables do not tell their clock. It is the one that is closer to the deadline.
clockid_t clock_of(const timespec& deadline) {
  const std::int64_t middle = machine_time(CLOCK_MONOTONIC) / 2 + machine_time(CLOCK_REALTIME) / 2;
  return nanos(deadline) > middle ? CLOCK_REALTIME : CLOCK_MONOTONIC;
}

// Converts a deadline on a clock of the host into one on a clock of the machine.
timespec on_machine(clockid_t clock, const timespec& deadline, clockid_t of_machine = CLOCK_MONOTONIC) {
  const std::int64_t left = nanos(deadline) - host_time(clock);
  return split(machine_time(of_machine) + scaled(std::max<std::int64_t>(left, 0)));
}

// With RTLD_NEXT, an older glibc's dlsym returns an obsolete version of this function.
auto real_cond_timedwait() {
  static std::atomic<void*> found = nullptr;
  if (found == nullptr && REAL(dlvsym) != nullptr)
    found = REAL(dlvsym)(RTLD_NEXT, "pthread_cond_timedwait", "GLIBC_2.3.2");
  return found != nullptr ? reinterpret_cast<decltype(&::pthread_cond_timedwait)>(found.load())
                          : REAL(pthread_cond_timedwait);
}

}  // namespace

extern "C" {

int clock_gettime(clockid_t clock, timespec* time) noexcept {
  if (!is_wall(clock) && !is_monotonic(clock)) return REAL(clock_gettime)(clock, time);
  *time = split(host_time(clock));
  return 0;
}

int gettimeofday(timeval* time, void* zone) noexcept {
  const int result = REAL(gettimeofday)(time, zone);
  const timespec now = split(host_time(CLOCK_REALTIME));
  *time = {now.tv_sec, now.tv_nsec / 1000};
  return result;
}

time_t time(time_t* copy) noexcept {
  const time_t now = host_time(CLOCK_REALTIME) / kSecond;
  return copy == nullptr ? now : *copy = now;
}

int timespec_get(timespec* time, int base) noexcept {
  if (base != TIME_UTC) return REAL(timespec_get)(time, base);
  *time = split(host_time(CLOCK_REALTIME));
  return base;
}

int pthread_cond_clockwait(pthread_cond_t* condition, pthread_mutex_t* mutex, clockid_t clock, const timespec* at) {
  const timespec deadline = on_machine(clock, *at);
  return REAL(pthread_cond_clockwait)(condition, mutex, CLOCK_MONOTONIC, &deadline);
}

int pthread_cond_timedwait(pthread_cond_t* condition, pthread_mutex_t* mutex, const timespec* at) {
  const timespec deadline = on_machine(clock_of(*at), *at, clock_of(*at));
  return real_cond_timedwait()(condition, mutex, &deadline);
}

int cnd_timedwait(cnd_t* condition, mtx_t* mutex, const timespec* at) {
  const timespec deadline = on_machine(CLOCK_REALTIME, *at, CLOCK_REALTIME);
  return REAL(cnd_timedwait)(condition, mutex, &deadline);
}

int pthread_mutex_clocklock(pthread_mutex_t* mutex, clockid_t clock, const timespec* at) noexcept {
  const timespec deadline = on_machine(clock, *at);
  return REAL(pthread_mutex_clocklock)(mutex, CLOCK_MONOTONIC, &deadline);
}

int pthread_mutex_timedlock(pthread_mutex_t* mutex, const timespec* at) noexcept {
  const timespec deadline = on_machine(CLOCK_REALTIME, *at, CLOCK_REALTIME);
  return REAL(pthread_mutex_timedlock)(mutex, &deadline);
}

int sem_clockwait(sem_t* semaphore, clockid_t clock, const timespec* at) {
  const timespec deadline = on_machine(clock, *at);
  return REAL(sem_clockwait)(semaphore, CLOCK_MONOTONIC, &deadline);
}

int sem_timedwait(sem_t* semaphore, const timespec* at) {
  const timespec deadline = on_machine(CLOCK_REALTIME, *at, CLOCK_REALTIME);
  return REAL(sem_timedwait)(semaphore, &deadline);
}

int clock_nanosleep(clockid_t clock, int flags, const timespec* time, timespec* left) {
  if (!is_wall(clock) && !is_monotonic(clock)) return REAL(clock_nanosleep)(clock, flags, time, left);
  const timespec converted = (flags & TIMER_ABSTIME) != 0 ? on_machine(clock, *time) : split(scaled(nanos(*time)));
  return REAL(clock_nanosleep)(CLOCK_MONOTONIC, flags, &converted, left);
}

int nanosleep(const timespec* time, timespec* left) {
  const timespec converted = split(scaled(nanos(*time)));
  return REAL(nanosleep)(&converted, left);
}

// The timer becomes a relative one. A value of 0 would disarm it.
int timerfd_settime(int fd, int flags, const itimerspec* value, itimerspec* old) noexcept {
  std::int64_t left = nanos(value->it_value);
  if (left != 0 && (flags & TFD_TIMER_ABSTIME) != 0) {
    left = std::max<std::int64_t>(left - host_time(clock_of(value->it_value)), 1);
  }
  const itimerspec converted{split(scaled(nanos(value->it_interval))), split(scaled(left))};
  return REAL(timerfd_settime)(fd, 0, &converted, old);
}

int epoll_wait(int fd, epoll_event* events, int size, int timeout) {
  return REAL(epoll_wait)(fd, events, size, scaled_ms(timeout));
}

int poll(pollfd* fds, nfds_t count, int timeout) { return REAL(poll)(fds, count, scaled_ms(timeout)); }

}  // extern "C"
