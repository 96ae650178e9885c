#include "workloads/probes/retriable_failures.h"

#include <fmt/format.h>

#include <algorithm>

namespace ordeal::probes {

void RetriableFailures::note_success(const std::source_location& site) { kind_at(site) = {.has_succeeded = true}; }

void RetriableFailures::note_failure(const std::source_location& site, std::string text, Instant now) {
  Kind& kind = kind_at(site);
  ++kind.failures;
  if (is_healthy_ && kind.failures_when_healthy++ == 0) kind.first_when_healthy = now;
  kind.last = now;
  kind.text = std::move(text);
}

// Faults leave many single failures of rare requests, and waiting for each to be sent again would be slow.
bool RetriableFailures::has_suspect() const {
  return std::ranges::any_of(kinds_, [](const auto& entry) {
    const Kind& kind = entry.second;
    return kind.failures > (kind.has_succeeded && kind.failures_when_healthy == 0 ? 1 : 0);
  });
}

bool RetriableFailures::has_strong_suspect() const {
  return std::ranges::any_of(kinds_, [](const auto& entry) {
    const Kind& kind = entry.second;
    return kind.failures_when_healthy > 1 || (kind.failures > 2 && !kind.has_succeeded);
  });
}

std::optional<std::string> RetriableFailures::lasting() const {
  constexpr int kFailuresMin = 4;
  constexpr Duration kSpanMin = 10s;
  for (const auto& [site, kind] : kinds_) {
    const Duration span = kind.last - kind.first_when_healthy;
    if (kind.failures_when_healthy >= kFailuresMin && span >= kSpanMin)
      return fmt::format("{}, {} times in {} s on a healthy cluster", kind.text, kind.failures_when_healthy, span / 1s);
  }
  return std::nullopt;
}

}  // namespace ordeal::probes
