// A call into a foreign library that may never come back, with a limit nevertheless.
#pragma once

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <future>
#include <thread>
#include <utility>

#include "broker/base/types.h"

namespace ordeal::client {

// Makes exit() skip the handlers that are registered so far. They free state that a library's threads may still use,
// such as that of OpenSSL.
inline void skip_exit_handlers() {
  (void)::on_exit(
      [](int status, void*) {
        (void)std::fflush(nullptr);
        std::_Exit(status);
      },
      nullptr);
}

// Runs `call` on a thread of its own and waits for it. False after `limit`: then the call is left to itself, so all
// that it touches must be its own (a shared pointer, say) and must be prepared for its return at any time.
template <class Call>
bool within(Duration limit, Call call) {
  std::promise<void> done;
  const std::future<void> ended = done.get_future();
  std::thread thread([call = std::move(call), done = std::move(done)]() mutable {
    call();
    done.set_value();
  });
  constexpr Duration kSlice = std::chrono::milliseconds(250);  // a pause of the whole process uses up only one
  bool back = false;
  for (Duration left = limit; !back && left > Duration::zero(); left -= kSlice)
    back = ended.wait_for(std::min(left, kSlice)) == std::future_status::ready;
  if (back) {
    thread.join();
  } else {
    thread.detach();
    skip_exit_handlers();
  }
  return back;
}

}  // namespace ordeal::client
