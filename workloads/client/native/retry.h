// Repeats an administrative request until it succeeds, because faults can make any single attempt fail.
#pragma once

#include <algorithm>

#include "broker/env/env.h"
#include "broker/wire/error_codes.h"

namespace ordeal::client {

// `attempt` takes its own deadline and returns a Task of a Result. The last error is returned at the deadline.
template <class Attempt>
std::invoke_result_t<Attempt, Instant> retry_until(env::Env* env, Instant deadline, Attempt attempt) {
  constexpr Duration kAttemptTimeout = 2s;
  constexpr Duration kBackoff = 100ms;
  while (true) {
    auto result = co_await attempt(env->scheduler.now() + kAttemptTimeout);
    if (result || env->scheduler.now() >= deadline) co_return result;
    co_await env->scheduler.sleep_for(kBackoff);
  }
}

// Converts a broker's error into Errc::refused. `harmless` is an error that also means success.
inline Status accepted(wire::ErrorCode error, const std::optional<std::string>& message = {},
                       wire::ErrorCode harmless = wire::ErrorCode::none) {
  if (error == wire::ErrorCode::none || error == harmless) return {};
  return fail(Errc::refused,
              "rejected with " + std::string(wire::error_name(error)) + (message ? ": " + *message : ""));
}

inline std::int32_t ms_until(const env::Env& env, Instant deadline) {
  return static_cast<std::int32_t>(std::max<std::int64_t>((deadline - env.scheduler.now()) / 1ms, 1));
}

}  // namespace ordeal::client
