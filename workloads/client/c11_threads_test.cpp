// librdkafka uses C11 threads, which TSan does not intercept: it crashes in a thread whose start it did not see. Under
// TSan, these definitions forward them to POSIX threads. glibc gives both the same layout.
#if __has_feature(thread_sanitizer)
#include <pthread.h>
#include <threads.h>

#include <cerrno>
#include <cstdint>
#include <memory>
#include <utility>

namespace {

int c11_result(int error) { return error == 0 ? thrd_success : error == ETIMEDOUT ? thrd_timedout : thrd_error; }
pthread_mutex_t* posix(mtx_t* mutex) { return reinterpret_cast<pthread_mutex_t*>(mutex); }
pthread_cond_t* posix(cnd_t* condition) { return reinterpret_cast<pthread_cond_t*>(condition); }

}  // namespace

extern "C" {

int thrd_create(thrd_t* thread, thrd_start_t function, void* argument) {
  using Start = std::pair<thrd_start_t, void*>;
  const auto run = [](void* given) {
    const std::unique_ptr<Start> start(static_cast<Start*>(given));
    return reinterpret_cast<void*>(static_cast<std::intptr_t>(start->first(start->second)));
  };
  return c11_result(pthread_create(thread, nullptr, run, new Start(function, argument)));
}

int thrd_join(thrd_t thread, int* result) {
  void* returned = nullptr;
  const int error = pthread_join(thread, &returned);
  if (result != nullptr) *result = static_cast<int>(reinterpret_cast<std::intptr_t>(returned));
  return c11_result(error);
}

int mtx_lock(mtx_t* mutex) { return c11_result(pthread_mutex_lock(posix(mutex))); }
int mtx_unlock(mtx_t* mutex) { return c11_result(pthread_mutex_unlock(posix(mutex))); }
void mtx_destroy(mtx_t* mutex) { pthread_mutex_destroy(posix(mutex)); }
int cnd_wait(cnd_t* condition, mtx_t* mutex) { return c11_result(pthread_cond_wait(posix(condition), posix(mutex))); }
int cnd_timedwait(cnd_t* condition, mtx_t* mutex, const timespec* deadline) {
  return c11_result(pthread_cond_timedwait(posix(condition), posix(mutex), deadline));
}

// librdkafka destroys a lock when an atomic reference count reaches zero, and TSan cannot see that count. Taking the
// lock proves that its earlier users have left, and orders them before this call. A later use is still reported.
int __interceptor_pthread_rwlock_destroy(pthread_rwlock_t* lock);
int pthread_rwlock_destroy(pthread_rwlock_t* lock) {
  if (pthread_rwlock_trywrlock(lock) == 0) pthread_rwlock_unlock(lock);
  return __interceptor_pthread_rwlock_destroy(lock);
}
}
#endif
