#include "broker/replica/replica.h"

#include <algorithm>
#include <utility>

#include "broker/base/check.h"
#include "broker/base/invariant.h"
#include "broker/base/mark.h"

namespace ordeal::replica {
namespace {

// A proposal the controller refused is not made again at once: the reason (a fenced joiner) takes a while to go away.
constexpr Duration kProposalPause = 200ms;

// Runs what the log has prepared beside the run queue, and hands it back.
template <class Ticket>
env::Task<Status> carry_out(env::Scheduler* scheduler, log::PartitionLog* log, Ticket prepared,
                            Status (log::PartitionLog::*complete)(const Ticket&)) {
  const auto ticket = std::make_shared<Ticket>(std::move(prepared));
  std::function<Status()> work = [ticket] { return ticket->run(); };
  const Status ran = co_await env::blocking(*scheduler, std::move(work));
  const Status done = (log->*complete)(*ticket);
  co_return ran ? done : ran;
}

}  // namespace

Replica::Replica(ReplicaContext& context, TopicPartition at, Uuid topic_id, log::PartitionLog& log,
                 Offset checkpointed_hw, ProducerId next_producer_id)
    : context_(context),
      at_(std::move(at)),
      topic_id_(topic_id),
      log_(&log),
      partition_(context.options.node_id,
                 context.options.fsync ? Partition::Durability::fsync : Partition::Durability::page_cache,
                 context.options.replica_lag_time_max, context.switches, context.options.eligible_replica_wait),
      ends_(ends_of(log)),
      rest_(context.env.scheduler),
      log_start_moved_(context.env.scheduler) {
  log.write_late();
  partition_.restore(checkpointed_hw, log.latest_epoch(), ends_);
  log.on_high_watermark(partition_.high_watermark());
  log.expect_new_producers(next_producer_id);
}

Offset Replica::last_stable(Offset high_watermark) const {
  if (!busy_ && !retired_) seen_stable_ = log_->last_stable(high_watermark);
  return std::min(seen_stable_, high_watermark);
}

PartitionStatus Replica::status() const {
  PartitionStatus out;
  out.at = at_;
  out.topic_id = topic_id_;
  out.leading = partition_.leading();
  out.leader = partition_.leader();
  out.leader_epoch = partition_.leader_epoch();
  out.partition_epoch = partition_.partition_epoch();
  if (out.leading) {
    out.isr = partition_.isr();
    out.maximal_isr = partition_.maximal_isr();
  }
  out.log_start = ends_.start;
  out.high_watermark = partition_.high_watermark();
  out.last_stable = last_stable();
  out.flushed_end = ends_.flushed;
  out.log_end = ends_.end;
  if (!busy_ && !retired_) seen_bytes_ = log_->size_bytes();
  out.log_bytes = seen_bytes_;
  return out;
}

void Replica::fail(const Error& error) { context_.fatal(error.at(at_.to_string())); }

// ---- Roles

env::Task<> Replica::acquire() {
  while (held()) {
    const bool woken = co_await rest_.wait();
    (void)woken;
  }
  busy_ = true;
}

void Replica::release() {
  busy_ = false;
  rest_.notify_all();
  if (retired_) return;
  keep();
  kick_files();
}

env::Task<> Replica::assign(Assignment to, log::LogConfig config, ProducerId next_producer_id) {
  co_await wait_free();
  if (retired_) co_return;
  log_->set_config(std::move(config));
  // A leader that stays for the next epoch has already recovered from its election.
  if (partition_.leading() && to.leader_epoch == partition_.leader_epoch() + 1) to.recovering = false;
  const RoleChange change = partition_.assign(to, ends_, context_.env.scheduler.now());
  const bool thawed = partition_.set_min_isr(to.min_isr, to.leader_epoch, to.partition_epoch);
  if (change.epoch_start) {
    log_->assign_epoch(partition_.leader_epoch());
    // The new epoch must be on disk before anything acknowledged in it, or a crash could lead it twice.
    if (context_.options.fsync) kick_flush();
  }
  // Records that an unclean election gives up may be all that their producers had written here.
  const bool lossy = change.new_epoch && to.recovering;
  if (partition_.leading() && (lossy || !log_->expects_new_producers())) log_->expect_new_producers(next_producer_id);
  if (change.new_epoch) {
    trace_role();
    settle_everything();
    wake_fetches(true, true);
    if (to.recovering && partition_.leading()) recover_from_election();
  } else if (change.isr_changed) {
    end_idleness();
    trace_isr();
  }
  if (change.hw_advanced || thawed) on_high_watermark();
  if (change.truncate_to) {
    const LeaderEpoch epoch = partition_.leader_epoch();
    co_await acquire();
    if (!retired_ && partition_.following() && partition_.leader_epoch() == epoch) {
      const Status done = co_await cut(*change.truncate_to);
      if (!done) fail(done.error());
    }
    release();
  }
}

void Replica::recover_from_election() {
  context_.env.trace.warn("partition.unclean", {{"topic", at_.topic},
                                                {"partition", at_.partition},
                                                {"leader_epoch", partition_.leader_epoch()}});
  end_open_transactions();
}

// After an unclean election the log may lack markers that their coordinators count as written: nobody else would end
// these transactions (KIP-704, KAFKA-7408). One whose coordinator does not count it as ended gets its marker too, later.
void Replica::end_open_transactions() {
  std::map<ProducerId, log::ProducerEntry> open = log_->producers().entries();
  std::erase_if(open, [](const auto& item) { return item.second.txn_first_offset == kNoOffset; });
  if (open.empty() || context_.switches.active(mutation::Bug::txn_unclean_no_recovery)) return;
  for (const auto& [id, entry] : open) {
    ORDEAL_MARK("replica.open_transaction_aborted");
    const Bytes marker = wire::build_control_batch(wire::ControlType::abort, id, entry.epoch, entry.coordinator_epoch,
                                                   context_.env.scheduler.wall_ms());
    const auto ended = append(marker, log::AppendOrigin::coordinator);
    if (ended) continue;
    context_.env.trace.error("partition.transaction_left_open", {{"topic", at_.topic},
                                                                 {"partition", at_.partition},
                                                                 {"producer", id},
                                                                 {"error", std::string_view(ended.error().text)}});
  }
}

env::Task<> Replica::retire() {
  retired_ = true;
  partition_.go_offline();
  settle_everything();
  wake_fetches(true, true);
  if (cleaning_) cleaning_->stop();
  while (held() || cleaning_) {
    const bool woken = co_await rest_.wait();
    (void)woken;
  }
}

// ---- Leader

log::PartitionLog::AppendResult Replica::append(const log::Source& batches, log::AppendOrigin origin,
                                                const log::AppendProof& proof) {
  const WallMs now = context_.env.scheduler.wall_ms();
  auto result = log_->append_as_leader(batches, partition_.leader_epoch(), now, origin, proof);
  if (log_->failed()) {
    const std::string why = result ? "the log failed" : result.error().text;
    fail({Errc::io, why});
  } else if (result && !result->duplicate) {
    after_log_change();
    wake_fetches(true, false);
    keep();
  }
  return result;
}

void Replica::wait_ack(const AckWaitPtr& wait, std::size_t index, std::int16_t acks, LeaderEpoch epoch, Offset end) {
  const bool all = acks == -1;
  const Ack now = all ? partition_.ack_all(epoch, end) : partition_.ack_local(epoch, end);
  if (now.state == AckState::done) {
    wait->errors[index] = now.error;
    return;
  }
  ++wait->waiting;
  (all ? acks_all_ : acks_local_).emplace(end, AckEntry{wait, index, epoch, all});
}

void Replica::forget_ack(const AckWaitPtr& wait) {
  const auto mine = [&](const auto& entry) { return entry.second.wait == wait; };
  std::erase_if(acks_all_, mine);
  std::erase_if(acks_local_, mine);
}

env::Task<> Replica::wait_free() {
  while (busy_) {
    const bool woken = co_await rest_.wait();
    (void)woken;
  }
}

void Replica::finish(const AckEntry& entry, ErrorCode error) {
  entry.wait->errors[entry.index] = error;
  if (--entry.wait->waiting == 0) entry.wait->settled.notify_all();
}

void Replica::settle(AckMap& acks, Offset reached) {
  while (!acks.empty() && acks.begin()->first <= reached) {
    const auto node = acks.extract(acks.begin());
    const AckEntry& entry = node.mapped();
    const Ack ack =
        entry.all ? partition_.ack_all(entry.epoch, node.key()) : partition_.ack_local(entry.epoch, node.key());
    ORDEAL_CHECK(ack.state == AckState::done, "{}: offset {} is below {} and not acknowledged", at_.to_string(),
                 node.key(), reached);
    finish(entry, ack.error);
  }
}

// After a role change: whatever can no longer be acknowledged is answered now.
void Replica::settle_everything() {
  for (AckMap* acks : {&acks_all_, &acks_local_}) {
    for (auto it = acks->begin(); it != acks->end();) {
      const AckEntry& entry = it->second;
      const Ack ack =
          entry.all ? partition_.ack_all(entry.epoch, it->first) : partition_.ack_local(entry.epoch, it->first);
      if (ack.state == AckState::done) {
        finish(entry, ack.error);
        it = acks->erase(it);
      } else {
        ++it;
      }
    }
  }
}

void Replica::add_fetch_wait(std::uint64_t id, FetchWaitPtr wait, bool follower) {
  fetch_waits_[id] = {std::move(wait), follower};
}
void Replica::remove_fetch_wait(std::uint64_t id) { fetch_waits_.erase(id); }

void Replica::wake_fetches(bool followers, bool consumers) {
  end_idleness();
  for (auto& [id, entry] : fetch_waits_) {
    if (entry.follower ? followers : consumers) entry.wait->notify_all();
  }
}

void Replica::after_log_change() {
  ends_ = ends_of(*log_);
  const bool moved = partition_.on_local_log(ends_);
  if (partition_.leading()) settle(acks_local_, partition_.own_position());
  if (moved) on_high_watermark();
}

void Replica::on_high_watermark() {
  const Offset high_watermark = partition_.high_watermark();
  if (!busy_ && !retired_) log_->on_high_watermark(high_watermark);
  if (partition_.leading()) settle(acks_all_, high_watermark);
  // The last stable offset moves with it, or not at all. Followers that have consumers are told at once.
  wake_fetches(context_.options.rack_aware_reads, true);
  trace_high_watermark(false);
}

FetchVerdict Replica::on_follower_fetch(const FollowerFetch& fetch) {
  ORDEAL_INVARIANT("DerivedState", !partition_.leading() || log_->latest_epoch() == partition_.leader_epoch(),
                   "{} is led in epoch {}, which its epoch history lacks", at_.to_string(), partition_.leader_epoch());
  const EpochEnd asked = log_->end_offset_for_epoch(fetch.last_fetched_epoch);
  const FetchVerdict verdict = partition_.on_follower_fetch(fetch, asked, ends_, context_.env.scheduler.now());
  if (verdict.hw_advanced) on_high_watermark();
  if (verdict.transfer_proposed) {
    context_.env.trace.warn("partition.behind_follower", {{"topic", at_.topic},
                                                          {"partition", at_.partition},
                                                          {"leader_epoch", partition_.leader_epoch()},
                                                          {"end", ends_.end},
                                                          {"follower", fetch.replica},
                                                          {"follower_end", fetch.fetch_offset}});
  }
  if (verdict.isr_proposed) context_.isr_proposed(shared_from_this());
  if (log_start_moved_.has_waiters()) log_start_moved_.notify_all();
  return verdict;
}

env::Task<ErrorCode> Replica::delete_before(Offset offset) {
  co_await wait_free();
  if (retired_ || !partition_.leading()) co_return ErrorCode::not_leader_or_follower;
  const Offset high_watermark = partition_.high_watermark();
  if (offset > high_watermark) co_return ErrorCode::offset_out_of_range;
  const Status done = log_->advance_log_start(offset, high_watermark);
  ends_ = ends_of(*log_);
  kick_files();
  if (!done) {
    fail(done.error());
    co_return ErrorCode::kafka_storage_error;
  }
  ORDEAL_MARK("replica.records_deleted");
  wake_fetches(true, true);  // followers learn of it with their next answer
  co_return ErrorCode::none;
}

bool Replica::may_propose_now() const { return context_.env.scheduler.now() >= propose_after_; }

void Replica::on_isr_tick(const std::vector<NodeId>& active) {
  if (!busy_ && !retired_) log_->age_records();
  if (!partition_.leading()) return;
  const Instant now = context_.env.scheduler.now();
  if (partition_.on_time(now, active)) on_high_watermark();
  if (partition_.maybe_shrink(now)) context_.isr_proposed(shared_from_this());
  trace_high_watermark(true);
}

void Replica::on_alter_result(const IsrProposal& sent, const AlterResult& result) {
  if (result.outcome == AlterOutcome::rejected) propose_after_ = context_.env.scheduler.now() + kProposalPause;
  const RoleChange change = partition_.on_alter_result(sent, result);
  end_idleness();  // also after a rejection, which may be due to an outdated broker epoch of an idle follower
  if (change.isr_changed) trace_isr();
  if (change.hw_advanced) on_high_watermark();
}

// ---- Durability

bool Replica::unflushed() const { return !retired_ && !busy_ && log_->needs_flush(); }

void Replica::kick_flush() {
  if (flushing_ || busy_ || retired_ || log_->failed() || !log_->needs_flush()) return;
  if (context_.gate.closing()) return;  // the node is stopping and closes the log itself
  if (!context_.options.fsync && !log_->has_directory()) return;  // the first write creates it
  flushing_ = true;
  context_.gate.spawn(flush_loop(shared_from_this()), "replica.flush");
}

void Replica::keep() {
  if (context_.options.fsync) {
    kick_flush();
  } else {
    kick_write();
  }
}

void Replica::kick_write() {
  if (writing_ || busy_ || retired_ || log_->failed() || !log_->needs_write()) return;
  if (context_.gate.closing()) return;  // the node is stopping and closes the log itself
  writing_ = true;
  context_.gate.spawn(write_loop(shared_from_this()), "replica.write");
}

env::Task<> Replica::write_loop(ReplicaPtr self) {
  env::Scheduler& scheduler = self->context_.env.scheduler;
  while (!self->log_->failed() && self->log_->needs_write()) {
    log::WriteTicket ticket = self->log_->prepare_write();
    const Status done =
        co_await carry_out(&scheduler, self->log_, std::move(ticket), &log::PartitionLog::complete_write);
    ++self->writes_done_;
    if (!done) {
      self->fail(done.error());
      break;
    }
    self->after_log_change();
    self->rest_.notify_all();
  }
  self->writing_ = false;
  self->rest_.notify_all();
}

void Replica::kick_files() {
  if (changing_files_ || busy_ || log_->failed() || !log_->needs_files()) return;
  if (context_.gate.closing()) return;  // as above
  changing_files_ = true;
  context_.gate.spawn(file_loop(shared_from_this()), "replica.files");
}

// A write or flush creates the files of new segments by name. If it ran after their removal, it would bring them back.
env::Task<> Replica::wait_for_started_writes() {
  const std::uint64_t writes = writes_done_;
  const std::uint64_t flushes = flushes_done_;
  while ((writing_ && writes_done_ == writes) || (flushing_ && flushes_done_ == flushes)) {
    const bool woken = co_await rest_.wait();
    (void)woken;
  }
}

env::Task<> Replica::file_loop(ReplicaPtr self) {
  env::Scheduler& scheduler = self->context_.env.scheduler;
  while (!self->log_->failed() && self->log_->needs_files()) {
    log::FileTicket ticket = self->log_->prepare_files();
    co_await self->wait_for_started_writes();
    const Status done =
        co_await carry_out(&scheduler, self->log_, std::move(ticket), &log::PartitionLog::complete_files);
    if (!done) self->fail(done.error());
  }
  self->changing_files_ = false;
  self->rest_.notify_all();
}

env::Task<> Replica::wait_kept() {
  const Offset target = ends_.end;
  keep();
  while ((flushing_ || writing_) && kept() < target) {
    const bool woken = co_await rest_.wait();
    (void)woken;
    if (!flushing_ && !writing_) keep();
  }
}

env::Task<> Replica::flush_loop(ReplicaPtr self) {
  env::Scheduler& scheduler = self->context_.env.scheduler;
  while (!self->log_->failed() && self->log_->needs_flush()) {
    log::FlushTicket ticket = self->log_->prepare_flush();
    const Status done =
        co_await carry_out(&scheduler, self->log_, std::move(ticket), &log::PartitionLog::complete_flush);
    ++self->flushes_done_;
    if (!done) {
      self->fail(done.error());
      break;
    }
    self->after_log_change();
    self->rest_.notify_all();
    // In page-cache mode nobody waits for the next flush: under steady writes one would follow the other for ever.
    if (!self->context_.options.fsync) break;
  }
  self->flushing_ = false;
  self->rest_.notify_all();
}

env::Task<> Replica::wait_flushed() {
  const Offset target = ends_.end;
  kick_flush();
  while (flushing_ && (ends_.flushed < target)) {
    const bool woken = co_await rest_.wait();
    (void)woken;
    if (!flushing_) kick_flush();
  }
}

Status Replica::enforce_retention() {
  if (busy_ || retired_) return {};  // the next round will do
  // What is on its way to the disk is not to be deleted there yet.
  const Offset deletable = std::min(partition_.high_watermark(), kept());
  const auto removed = log_->enforce_retention(context_.env.scheduler.wall_ms(), deletable);
  log_->expire_producers(context_.env.scheduler.wall_ms());
  if (log_->log_start() != ends_.start) end_idleness();
  ends_ = ends_of(*log_);
  kick_files();
  if (!removed) return std::unexpected(removed.error());
  return {};
}

}  // namespace ordeal::replica
