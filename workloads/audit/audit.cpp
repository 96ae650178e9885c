#include "workloads/audit/audit.h"

#include <fmt/format.h>

#include <algorithm>

#include "workloads/audit/current_brokers.h"
#include "workloads/audit/share_groups.h"
#include "workloads/client/native/marker.h"
#include "workloads/history/payload.h"
#include "workloads/recording/native.h"

namespace ordeal::workload {

using env::Task;

namespace {

client::ConsumerOptions raw_options(Duration fetch_wait) {
  client::ConsumerOptions options;
  options.read_committed = false;  // evidence, not a reader's view: aborted data and markers are looked at too
  options.max_wait = fetch_wait;
  options.check_crcs = false;
  return options;
}

}  // namespace

Auditor::Auditor(env::Env& env, const LogConfig& config, std::uint16_t process, history::Recorder& recorder,
                 Duration fetch_wait)
    : env_(env),
      config_(config),
      process_(process),
      recorder_(recorder),
      objects_(config.objects()),
      run_hash_(history::run_hash(config.run_id)),
      drains_(objects_.size()),
      cluster_(env, native_cluster_options(config, "auditor")),
      consumer_(cluster_, raw_options(fetch_wait)) {
  for (std::size_t i = 0; i < objects_.size(); ++i) object_of_[objects_[i]] = static_cast<std::uint16_t>(i);
  report_.partitions = objects_.size();
}

Task<bool> Auditor::find_start(std::uint16_t object, Instant deadline) {
  Drain& drain = drains_[object];
  while (env_.scheduler.now() < deadline) {
    auto listed = co_await cluster_.list_offset(objects_[object], wire::kEarliestTimestamp, deadline);
    if (listed) {
      drain.position = drain.log_start = listed->offset;
      drain.started = true;
      recorder_.audit_start(env_.scheduler.now(), process_, object, listed->offset);
      consumer_.assign(objects_[object], listed->offset);
      co_return true;
    }
    drain.trouble = listed.error().text;
    co_await env_.scheduler.sleep_for(50ms);
  }
  co_return false;
}

// The position has reached what we knew as the end (or we know none yet): what does the leader say now?
Task<> Auditor::ask_end(std::uint16_t object, Instant deadline) {
  auto listed = co_await cluster_.list_offset(objects_[object], wire::kLatestTimestamp,
                                              std::min(deadline, env_.scheduler.now() + 5s));
  Drain& drain = drains_[object];
  if (!listed) {
    drain.trouble = listed.error().text;
    co_return;
  }
  // Reaching an end that is then confirmed by a second answer is the proof.
  drain.proven = drain.end == listed->offset && drain.position >= drain.end && drain.asked_after_reaching;
  drain.asked_after_reaching = drain.position >= listed->offset;
  drain.end = listed->offset;
  if (!drain.proven || config_.acks == -1) co_return;
  const Result<Offset> appended = co_await log_end(object, deadline);
  if (!appended && appended.error().code == Errc::unsupported) {
    recorder_.note(fmt::format("audit of {} ends at the high watermark: {}", objects_[object].to_string(), appended.error().text));
    co_return;
  }
  if (appended && *appended <= drain.end) co_return;
  drain.proven = false;
  drain.trouble = appended ? fmt::format("the high watermark stayed below the log end offset {}", *appended)
                           : "the log end offset is not known: " + appended.error().text;
}

// The leader's log end offset, which is where its current epoch ends. Errc::unsupported if the broker cannot report it.
Task<Result<Offset>> Auditor::log_end(std::uint16_t object, Instant deadline) {
  const TopicPartition& at = objects_[object];
  const auto leader = co_await cluster_.leader_of(at, deadline);
  if (!leader) co_return fail(Errc::timed_out, "there is no leader");
  if (leader->epoch == kNoEpoch) co_return fail(Errc::unsupported, "the broker reports no leader epochs");
  const auto end = co_await cluster_.end_of_epoch(at, *leader, leader->epoch, env_.scheduler.now() + 5s);
  if (end) co_return end->offset;
  cluster_.mark_stale(at, leader->node);
  co_return fail(end.error());
}

// Records the last stable offset once it is at the end, or as it was last answered.
Task<> Auditor::ask_stable(std::uint16_t object, Instant deadline) {
  constexpr std::int8_t kReadCommitted = 1;
  Offset stable = kNoOffset;
  while (true) {
    auto listed = co_await cluster_.list_offset(objects_[object], wire::kLatestTimestamp, env_.scheduler.now() + 5s,
                                                kReadCommitted);
    if (listed) stable = listed->offset;
    if (stable >= drains_[object].end || env_.scheduler.now() >= deadline) break;
    co_await env_.scheduler.sleep_for(100ms);
  }
  if (stable == kNoOffset) {
    recorder_.note("audit of " + objects_[object].to_string() + ": no broker returned the last stable offset");
    co_return;
  }
  recorder_.audit_stable(env_.scheduler.now(), process_, object, stable);
}

void Auditor::take_batch(std::uint16_t object, const client::Fetched& chunk, const client::UnpackedBatch& batch) {
  const Instant now = env_.scheduler.now();
  const LeaderEpoch epoch = batch.view.partition_leader_epoch();
  history::AuditBatch evidence;
  evidence.object = object;
  evidence.base_offset = batch.view.base_offset();
  evidence.last_offset = batch.view.last_offset();
  evidence.leader_epoch = epoch;
  evidence.producer_id = batch.view.producer_id();
  evidence.producer_epoch = batch.view.producer_epoch();
  evidence.base_sequence = batch.view.base_sequence();
  evidence.record_count = static_cast<std::uint32_t>(batch.view.record_count());
  evidence.crc_ok = batch.crc_ok;
  evidence.transactional = batch.view.is_transactional() ? history::Transactional::yes : history::Transactional::no;
  if (batch.view.is_control()) evidence.control = history::ControlType::other;  // compaction may have emptied it
  const auto malformed = [&](const Error& error) {
    recorder_.note(fmt::format("malformed batch: offset {} of {} ({})", evidence.base_offset, chunk.tp.to_string(), error.text));
  };
  auto reader = wire::RecordReader::open(batch.view);
  wire::Record record;
  while (reader) {
    const auto more = reader->next(record);
    if (!more || !*more) {
      if (!more) malformed(more.error());
      break;
    }
    if (batch.view.is_control()) {
      if (const auto parsed = wire::parse_control_record(record); !parsed) malformed(parsed.error());
      if (const auto type = client::marker_type(record))
        evidence.control = type == wire::ControlType::commit ? history::ControlType::commit : history::ControlType::abort;
      continue;
    }
    if (record.offset < drains_[object].log_start) continue;  // a batch is sent whole, but no consumer gets these
    const ByteView bytes = record.value.value_or(ByteView{});
    const history::Decoded decoded = history::decode_payload(run_hash_, bytes);
    if (const auto* value = std::get_if<history::PayloadValue>(&decoded)) {
      recorder_.audit(now, process_, object, record.offset, value->id, epoch);
    } else {
      const auto& foreign = std::get<history::PayloadForeign>(decoded);
      recorder_.audit_foreign(now, process_, object, record.offset, foreign.describe(bytes), epoch);
    }
    ++report_.records;
  }
  if (!reader) malformed(reader.error());
  recorder_.audit_batch(evidence);
  ++report_.batches;
}

void Auditor::take(const client::Fetched& chunk) {
  const std::uint16_t object = object_of_.at(chunk.tp);
  Drain& drain = drains_[object];
  auto batches = client::unpack(chunk);
  if (!batches) {
    drain.trouble = batches.error().text;
    return;
  }
  for (const client::UnpackedBatch& batch : *batches) take_batch(object, chunk, batch);
  drain.position = std::max(drain.position, chunk.next);
}

void Auditor::finish(std::uint16_t object, Drain& drain) {
  if (drain.proven) ++report_.proven;
  history::ErrorDetail why;
  why.class_name = drain.started ? "DRAIN_INCOMPLETE" : "DRAIN_NOT_STARTED";
  why.text = fmt::format("reached {} of {}: {}", drain.position, drain.end,
                         drain.trouble.empty() ? "no error occurred" : drain.trouble);
  recorder_.audit_end(env_.scheduler.now(), process_, object, drain.position, drain.proven,
                      drain.proven ? nullptr : &why);
}

Task<AuditReport> Auditor::run(OnProgress on_progress) {
  const Instant deadline =
      env_.scheduler.now() + std::chrono::milliseconds(static_cast<std::int64_t>(config_.audit_budget_s * 1000));
  for (std::size_t i = 0; i < objects_.size(); ++i) co_await find_start(static_cast<std::uint16_t>(i), deadline);
  std::size_t open = objects_.size();
  while (open > 0 && env_.scheduler.now() < deadline) {
    client::Polled polled = co_await consumer_.poll(std::min(deadline, env_.scheduler.now() + 100ms));
    for (const client::Fetched& chunk : polled.chunks) take(chunk);
    for (const client::ConsumerEvent& event : polled.events) {
      drains_[object_of_.at(event.tp)].trouble = event.text;
      if (event.kind == client::ConsumerEvent::Kind::error) continue;
      recorder_.note(fmt::format("audit of {}: position moved from {} to {}: {}", event.tp.to_string(), event.position,
                                 event.offset, event.text));
      drains_[object_of_.at(event.tp)].position = event.offset;
      if (event.kind == client::ConsumerEvent::Kind::out_of_range && event.offset > event.position)  // the log start has risen
        recorder_.audit_start(env_.scheduler.now(), process_, object_of_.at(event.tp), event.offset);
    }
    for (std::size_t i = 0; i < objects_.size(); ++i) {
      Drain& drain = drains_[i];
      if (!drain.started || drain.proven || (drain.end != kNoOffset && drain.position < drain.end)) continue;
      drain.proven = config_.audit_sample && drain.end != kNoOffset;
      if (!drain.proven) co_await ask_end(static_cast<std::uint16_t>(i), deadline);
      if (!drain.proven) continue;
      consumer_.unassign(objects_[i]);
      --open;
    }
    if (on_progress) on_progress(report_);
  }
  if (!config_.audit_sample && !std::ranges::all_of(drains_, &Drain::started)) {
    const std::vector<TopicPartition> vanished = co_await find_vanished_partitions(&env_, &config_);
    for (const TopicPartition& at : vanished) {
      if (drains_[object_of_.at(at)].started) continue;
      recorder_.note("audit of " + at.to_string() + ": no broker knows this partition, so it counts as empty");
      recorder_.audit_start(env_.scheduler.now(), process_, object_of_.at(at), 0);
      drains_[object_of_.at(at)].proven = true;
    }
  }
  for (std::size_t i = 0; i < objects_.size(); ++i) finish(static_cast<std::uint16_t>(i), drains_[i]);
  const Instant stable_by =
      env_.scheduler.now() + std::chrono::milliseconds(static_cast<std::int64_t>(config_.audit_stable_s * 1000));
  for (std::size_t i = 0; config_.audit_stable_s > 0 && i < objects_.size(); ++i) {
    if (drains_[i].proven && drains_[i].started) co_await ask_stable(static_cast<std::uint16_t>(i), stable_by);
  }
  co_await audit_share_groups(&cluster_, &config_, process_, &recorder_, env_.scheduler.now() + 20s);
  cluster_.close();
  co_await consumer_.close();
  co_return report_;
}

}  // namespace ordeal::workload
