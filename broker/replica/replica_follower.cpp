// A replica as follower: what a fetch brought is appended, what parts from the leader is cut.
//
// Cuts hold the log (acquire), and look again whether the reply they act on still counts once they have it.
#include <algorithm>
#include <utility>

#include "broker/base/check.h"
#include "broker/base/invariant.h"
#include "broker/base/mark.h"
#include "broker/replica/replica.h"

namespace ordeal::replica {
namespace {

// A log that starts over first removes all of its segments, so a crash can leave it with any end.
constexpr Offset kWithoutSegments = 0;

}  // namespace

LeaderEpoch Replica::last_record_epoch() const {
  // Not the newest epoch of the history: a leadership in which nothing was written says nothing about the records.
  return ends_.end > ends_.start ? log_->epochs().epoch_of(ends_.end - 1) : kNoEpoch;
}

bool Replica::continues_after(const EpochEnd& leader) const {
  const EpochEnd local = log_->end_offset_for_epoch(leader.epoch);
  return leader.epoch < last_record_epoch() && local.epoch == leader.epoch && local.end >= leader.end;
}

Status Replica::append_fetched(const log::Source& records, LeaderEpoch epoch, Offset offset) {
  if (busy_ || retired_ || !partition_.accepts_reply(epoch, offset, log_->log_end())) {
    return ordeal::fail(Errc::fenced, at_.to_string() + ": the reply is of another epoch or offset");
  }
  const auto done = log_->append_as_follower(records, context_.env.scheduler.wall_ms());
  after_log_change();
  if (done) return {};
  if (log_->failed()) fail(done.error());
  return std::unexpected(done.error());
}

void Replica::on_leader_state(Offset leader_hw) {
  if (retired_ || !partition_.on_leader_high_watermark(leader_hw, ends_)) return;
  if (!busy_) log_->on_high_watermark(partition_.high_watermark());
  wake_fetches(false, true);
}

// Recovery treats a log that ends below its checkpoint as corrupt. A follower may not have stored its high watermark
// yet, or may be about to truncate below it.
Offset Replica::high_watermark_to_checkpoint() const {
  return std::min({partition_.high_watermark(), kept(), truncating_to_.value_or(kept())});
}

// `lowest_end` is the lowest end that a crash during `work` can leave.
env::Task<Status> Replica::truncate_log(Offset lowest_end, std::function<Status()> work) {
  ORDEAL_CHECK(busy_);
  truncating_to_ = lowest_end;
  Status done;
  if (lowest_end < ends_.end) done = co_await context_.lower_checkpoints(at_, lowest_end);
  if (done) done = co_await env::blocking(context_.env.scheduler, std::move(work));
  ends_ = ends_of(*log_);
  truncating_to_.reset();
  partition_.on_truncated(ends_);
  co_return done;
}

env::Task<Status> Replica::cut(Offset to) {
  to = std::max(to, ends_.start);
  std::function<Result<Offset>()> find_end = [log = log_, to] { return log->end_after_truncation(to); };
  const Result<Offset> end = co_await env::blocking(context_.env.scheduler, std::move(find_end));
  // A corrupt header could make the truncation remove committed records. Such a log is replaced instead.
  if (!end) co_return log_->corruption().empty() ? Status{std::unexpected(end.error())} : Status{};
  const Offset from = ends_.end;
  const WallMs now = context_.env.scheduler.wall_ms();
  std::function<Status()> work = [log = log_, to, now] { return log->truncate_to(to, now); };
  const Status done = co_await truncate_log(*end < ends_.start ? kWithoutSegments : *end, std::move(work));
  log_->on_high_watermark(partition_.high_watermark());
  if (ends_.end != from) trace_truncate(from, ends_.end);
  co_return done;
}

bool Replica::has_unwritten_epoch() const {
  const auto& entries = log_->epochs().entries();
  return !entries.empty() && entries.back().start >= ends_.end;
}

env::Task<Status> Replica::drop_unwritten_epoch() {
  co_await acquire();
  Status done;
  if (!retired_ && partition_.following() && has_unwritten_epoch()) {
    done = co_await cut(ends_.end);
    if (!done) fail(done.error());
  }
  release();
  co_return done;
}

env::Task<Status> Replica::truncate_diverging(EpochEnd leader, LeaderEpoch epoch, Offset offset) {
  co_await acquire();
  Status done;
  if (!retired_ && partition_.may_cut(epoch, offset, log_->log_end())) {
    ORDEAL_MARK("replica.cut_by_epoch");
    ORDEAL_INVARIANT("FollowerProgress", partition_.following() && epoch == partition_.leader_epoch() && offset == ends_.end,
                     "{} is truncated because of a response in epoch {} for offset {}", at_.to_string(), epoch, offset);
    const Offset to = divergence_point(leader, log_->end_offset_for_epoch(leader.epoch), ends_);
    done = co_await cut(to);
    if (!done) fail(done.error());
  }
  release();
  co_return done;
}

env::Task<Status> Replica::start_over_at(Offset log_start, LeaderEpoch epoch, Offset offset, Offset purged_end) {
  co_await acquire();
  Status done;
  if (!retired_ && partition_.accepts_reply(epoch, offset, log_->log_end())) {
    ORDEAL_MARK("replica.started_over");
    const Offset from = ends_.end;
    const WallMs now = context_.env.scheduler.wall_ms();
    std::function<Status()> work = [log = log_, log_start, now, purged_end]() -> Status {
      ORDEAL_TRY(log->truncate_fully_and_start_at(log_start, now));
      return log->raise_purged_end(purged_end);
    };
    done = co_await truncate_log(kWithoutSegments, std::move(work));
    purges_ = {log_->purged_end(), purges_.count + 1};
    trace_truncate(from, ends_.end, purged_end > 0 ? "partition.recopy" : "partition.truncate");
    if (!done) fail(done.error());
    if (done) done = co_await context_.persist_log_starts();
  }
  release();
  co_return done;
}

env::Task<Status> Replica::raise_log_start(Offset log_start) {
  co_await acquire();
  Status done;
  if (!retired_) {
    const Offset hw = partition_.high_watermark();
    std::function<Status()> work = [log = log_, log_start, hw] { return log->advance_log_start(log_start, hw); };
    done = co_await env::blocking(context_.env.scheduler, std::move(work));
    ends_ = ends_of(*log_);
    if (!done) fail(done.error());
  }
  release();
  if (done) done = co_await context_.persist_log_starts();  // the next fetch reports it
  co_return done;
}

}  // namespace ordeal::replica
