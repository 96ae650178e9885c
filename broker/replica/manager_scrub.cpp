// Reads all logs in the background, to detect corruption that no client reads while other replicas are still intact.
#include <algorithm>
#include <utility>

#include "broker/replica/manager_impl.h"

namespace ordeal::replica {
namespace {

constexpr Duration kScrubPassPause = 10s;
constexpr std::int64_t kScrubBytes = 1 << 20;
constexpr Duration kScrubReadPause = 250ms;  // per kScrubBytes
constexpr Duration kScrubReadPauseMin = 10ms;

}  // namespace

env::Task<> ReplicaManager::Impl::scrub(ReplicaPtr replica) {
  const Offset end = replica->kept();
  Offset next = 0;
  while (!replica->retired() && !replica->busy() && !replica->corrupt()) {
    next = std::max(next, replica->ends().start);
    if (next >= end) co_return;
    auto plan = replica->log().plan_read(next, kScrubBytes, replica->ends().end);
    if (!plan) co_return;
    const auto read = std::make_shared<ColdRead>(std::move(*plan));
    std::vector<ColdReadPtr> reads(1, read);
    co_await run_cold(env.scheduler, std::move(reads));
    if (replica->retired() || replica->busy() || !replica->log().still_valid(read->plan)) co_return;
    const Result<Slice> records = replica->log().told(read->plan, std::move(read->records));
    if (!records && records.error().code == Errc::io) fatal(records.error().at(replica->at().to_string()));
    if (!records || records->empty()) co_return;
    next = read->plan.reached();
    const Duration pause = kScrubReadPause * std::ssize(*records) / kScrubBytes;
    const bool running = co_await context.gate.sleep_for(std::max(pause, kScrubReadPauseMin));
    if (!running) co_return;
  }
}

env::Task<> ReplicaManager::Impl::scrub_logs() {
  while (true) {
    const bool running = co_await context.gate.sleep_for(kScrubPassPause);
    if (!running) co_return;
    const auto pass = replicas;
    for (const auto& [at, replica] : pass) {
      if (!context.stopping && replica->ends().start < replica->kept()) co_await scrub(replica);
    }
  }
}

}  // namespace ordeal::replica
