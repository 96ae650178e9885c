// Compaction in the background: one log at a time, the dirtiest first. It rests only when there is nothing to do.
#include <algorithm>
#include <utility>

#include "broker/env/buggify.h"
#include "broker/replica/manager_impl.h"

namespace ordeal::replica {

std::optional<std::int32_t> Replica::cleaning_due() const {
  if (busy_ || retired_ || cleaning_ || log_->failed()) return std::nullopt;
  return log_->cleaning_due(context_.env.scheduler.wall_ms(), partition_.high_watermark());
}

// The log goes on meanwhile, and may be truncated or held: the pass is then void, or taken over when the log is free.
env::Task<bool> Replica::clean() {
  if (busy_ || retired_ || cleaning_ || log_->failed()) co_return false;
  const WallMs now = context_.env.scheduler.wall_ms();
  const Offset committed = partition_.high_watermark();
  cleaning_ = std::make_shared<log::CleanTicket>(log_->prepare_cleaning(now, committed));
  const std::shared_ptr<log::CleanTicket> ticket = cleaning_;
  const Instant recently = context_.env.scheduler.now() - context_.options.replica_lag_time_max;
  for (const auto& [id, follower] : partition_.progress())
    if (follower.may_join && follower.last_fetch >= recently) ticket->spare_reader(follower.position);
  bool progress = false;
  if (!ticket->empty()) {
    // The pass relies on markers in the active segment. If a power failure lost one, its transaction could still be
    // aborted after it had replaced older records.
    if (ends_.flushed < committed) co_await wait_flushed();
    if (ends_.flushed < committed) ticket->stop();
    std::function<Status()> work = [ticket] { return ticket->run(); };
    const Status ran = co_await env::blocking(context_.env.scheduler, std::move(work));
    (void)ran;  // the ticket remembers it
    co_await wait_free();
    if (!retired_ && !log_->failed()) {
      const Offset before = log_->cleaned_end();
      const Result<bool> swapped = log_->complete_cleaning(*ticket);
      if (!swapped) fail(swapped.error());
      if (ticket->has_purged()) purges_ = {log_->purged_end(), purges_.count + 1};
      progress = swapped && (*swapped || log_->cleaned_end() > before);
      // How far it came is written down afterwards: the new files have to be there by then.
      kick_files();
      while (changing_files_) {
        const bool woken = co_await rest_.wait();
        (void)woken;
      }
    }
  }
  cleaning_.reset();
  rest_.notify_all();
  co_return progress;
}

bool Replica::cleaning_waits_for_flush() const {
  return !busy_ && !retired_ && !log_->failed() && log_->cleaning_waits_for_flush();
}

// Only what is on disk may be replaced. Where nobody waits for that, the next checkpoint would be a minute away.
env::Task<> ReplicaManager::Impl::flush_for_cleaning() {
  std::vector<ReplicaPtr> waiting;
  for (const auto& [at, replica] : replicas) {
    if (replica->cleaning_waits_for_flush()) waiting.push_back(replica);
  }
  for (const ReplicaPtr& replica : waiting) replica->kick_flush();
  for (const ReplicaPtr& replica : waiting) co_await replica->wait_flushed();
}

ReplicaPtr ReplicaManager::Impl::dirtiest_log() const {
  ReplicaPtr dirtiest;
  std::int32_t most = -1;
  for (const auto& [at, replica] : replicas) {
    const auto due = replica->cleaning_due();
    if (!due || *due <= most) continue;
    most = *due;
    dirtiest = replica;
  }
  return dirtiest;
}

env::Task<> ReplicaManager::Impl::clean_logs() {
  while (!context.gate.closing()) {
    co_await flush_for_cleaning();
    const ReplicaPtr dirtiest = dirtiest_log();
    bool cleaned = false;
    if (dirtiest) cleaned = co_await dirtiest->clean();
    if (!cleaned) {
      const Duration pause = env::buggify(env, "replica.early_cleaning") ? Duration(100ms) : options.cleaner_interval;
      const bool go_on = co_await context.gate.sleep_for(pause);
      if (!go_on) co_return;
      continue;
    }
    const bool locked = co_await lock_directory_at_rest();
    if (!locked) co_return;
    log::LogDirectory::Job ends = directory->prepare_cleaned_ends();
    const Status done = co_await run_job(std::move(ends));
    directory_lock.unlock();
    if (!done) co_return;
  }
}

}  // namespace ordeal::replica
