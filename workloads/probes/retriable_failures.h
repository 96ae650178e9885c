// Distinguishes a request that fails because of a fault from one that always fails. Either returns a retriable error or
// times out, so a single failure proves nothing.
#pragma once

#include <map>
#include <optional>
#include <source_location>
#include <string>
#include <string_view>

#include "broker/base/types.h"

namespace ordeal::probes {

class RetriableFailures {
 public:
  // A kind of request is identified by the place where a model checks its outcome.
  void note_success(const std::source_location& site);
  void note_failure(const std::source_location& site, std::string text, Instant now);

  void begin_healthy() { is_healthy_ = true; }  // no fault follows

  [[nodiscard]] bool has_suspect() const;                    // a request that may fail again
  [[nodiscard]] bool has_strong_suspect() const;             // one that is worth real time
  [[nodiscard]] std::optional<std::string> lasting() const;  // one that failed repeatedly on the healthy cluster

 private:
  struct Kind {
    bool has_succeeded = false;
    int failures = 0;  // since the last success, as is the rest
    int failures_when_healthy = 0;
    Instant first_when_healthy{};
    Instant last{};
    std::string text;
  };

  Kind& kind_at(const std::source_location& site) { return kinds_[{site.line(), site.function_name()}]; }

  std::map<std::pair<std::uint32_t, std::string_view>, Kind> kinds_;
  bool is_healthy_ = false;
};

}  // namespace ordeal::probes
