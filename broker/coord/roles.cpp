// Taking partitions over: loading, and dropping them again.
//
// A shard is loaded by replaying its log up to the end, committed or not: as the leader this node keeps all of it, and
// whatever is shown waits for the high watermark anyway. A follower has replayed what is committed already (standby.h),
// and the view on disk has most of it (view.h).
// The step from "everything replayed" to "active" does not suspend, so no record can come between.
#include <algorithm>
#include <limits>
#include <utility>

#include "broker/base/check.h"
#include "broker/base/mark.h"
#include "broker/coord/runtime_impl.h"
#include "broker/coord/standby.h"
#include "broker/env/buggify.h"
#include "broker/wire/record_batch.h"

namespace ordeal::coord {
namespace {

Status replay_control(Shard& shard, const wire::BatchView& batch, const wire::Record& record) {
  const Result<wire::ControlMarker> control = wire::parse_control_record(record);
  if (!control) return fail(control.error());
  const auto type = static_cast<wire::ControlType>(control->type);
  if (type != wire::ControlType::commit && type != wire::ControlType::abort) return {};
  shard.replay_marker({batch.producer_id(), batch.producer_epoch(), type == wire::ControlType::commit}, record.offset);
  return {};
}

Result<std::int64_t> replay_batch(Shard& shard, const wire::BatchView& batch, Offset from) {
  Result<wire::RecordReader> reader = wire::RecordReader::open(batch);
  if (!reader) return fail(reader.error());
  At at;
  if (batch.is_transactional()) {
    at.producer_id = batch.producer_id();
    at.producer_epoch = batch.producer_epoch();
  }
  std::int64_t count = 0;
  wire::Record record;
  Record own;
  while (true) {
    const Result<bool> more = reader->next(record);
    if (!more) return fail(more.error());
    if (!*more) return count;
    if (record.offset < from) continue;
    ++count;
    if (batch.is_control()) {
      ORDEAL_TRY(replay_control(shard, batch, record));
      continue;
    }
    if (!record.key) continue;  // nothing of ours: our records have keys
    own.key.assign(record.key->begin(), record.key->end());
    own.value.reset();
    if (record.value) own.value.emplace(record.value->begin(), record.value->end());
    at.offset = record.offset;
    at.timestamp = record.timestamp;
    ORDEAL_TRY(shard.replay(own, at));
  }
}

}  // namespace

Result<Replayed> replay_batches(Shard& shard, ByteView batches, Offset from) {
  Replayed replayed{from, 0};
  wire::BatchIterator it(batches);
  while (const auto batch = it.next()) {
    if (batch->next_offset() <= replayed.next) continue;
    if (!batch->crc_ok()) {
      return fail(Errc::corrupt, "the batch at offset " + std::to_string(batch->base_offset()) + " fails its checksum");
    }
    const Result<std::int64_t> records = replay_batch(shard, *batch, replayed.next);
    if (!records) return fail(records.error().at("offset " + std::to_string(batch->base_offset())));
    replayed.records += *records;
    replayed.next = batch->next_offset();
  }
  if (it.error()) return fail(*it.error());
  return replayed;
}

void Runtime::Impl::on_image(const meta::ImagePtr& image) {
  if (stopped) return;
  const meta::TopicPtr topic = image->topic(options.topic);
  const Uuid id = topic ? topic->id : Uuid{};
  partitions = topic ? static_cast<std::int32_t>(topic->partitions.size()) : 0;
  const bool other_topic = std::exchange(topic_id, id) != id;
  const auto before = hosts;
  for (const auto& [partition, host] : before) {
    if (other_topic || log.leading(host->at) != host->epoch) drop(host, "role");
  }
  standbys->follow(topic_id, partitions);
  if (partitions > 0 && !std::exchange(following, true))
    gate.spawn(Standbys::run(standbys.get(), &gate), "coord.follow");
  for (PartitionId partition = 0; partition < partitions; ++partition) {
    if (hosts.contains(partition)) continue;
    const std::optional<LeaderEpoch> epoch = log.leading({options.topic, partition});
    if (epoch) begin(partition, *epoch);
  }
}

void Runtime::Impl::begin(PartitionId partition, LeaderEpoch epoch) {
  auto host = std::make_shared<ShardHost>();
  host->at = {options.topic, partition};
  host->epoch = epoch;
  hosts[partition] = host;
  gate.spawn(load(this, host), "coord.load");
}

void Runtime::Impl::drop(const HostPtr& given, std::string_view reason) {
  const HostPtr host = given;
  if (std::exchange(host->dropped, true)) return;
  if (const auto found = hosts.find(host->at.partition); found != hosts.end() && found->second == host) {
    hosts.erase(found);
  }
  if (host->timer_at) env.scheduler.cancel(host->timer);
  host->timer_at.reset();
  host->events.clear();
  host->pending.clear();
  if (!host->open.empty()) ORDEAL_MARK("coord.dropped_with_open_requests");
  for (const auto& [token, waiter] : std::exchange(host->open, {})) {
    waiter->set(std::unexpected(ErrorCode::not_coordinator));
  }
  env.trace.info("coord.unload", {{"topic", host->at.topic},
                                  {"partition", host->at.partition},
                                  {"leader_epoch", host->epoch},
                                  {"reason", reason}});
  if (host->state == ShardHost::State::active && options.unloaded) {
    options.unloaded(host->at.partition, host->epoch);
  }
  if (options.resume && host->shard && !host->pumping) deposed[host->at.partition] = std::move(host->shard);
}

void Runtime::Impl::drop_and_load_again(const HostPtr& host) {
  drop(host, "refused");
  gate.spawn(load_again(this, host), "coord.load_again");
}

env::Task<> Runtime::Impl::load_again(Impl* self, HostPtr gone) {
  constexpr Duration kRest = 50ms;
  const bool go_on = co_await self->gate.sleep_for(kRest);
  const PartitionId partition = gone->at.partition;
  const bool still_ours = self->log.leading(gone->at) == gone->epoch && !self->hosts.contains(partition);
  if (go_on && !self->stopped && still_ours) self->begin(partition, gone->epoch);
}

std::unique_ptr<Shard> Runtime::Impl::resumed(PartitionId partition) {
  const auto found = deposed.find(partition);
  if (found == deposed.end() || !options.resume()) return nullptr;
  std::unique_ptr<Shard> shard = std::move(found->second);
  deposed.erase(found);
  return shard;
}

void Runtime::Impl::damaged(const HostPtr& host, const Error& error) {
  ORDEAL_MARK("coord.damaged");
  host->state = ShardHost::State::damaged;
  env.trace.error("coord.damaged", {{"topic", host->at.topic},
                                    {"partition", host->at.partition},
                                    {"leader_epoch", host->epoch},
                                    {"error", std::string_view(error.text)}});
}

env::Task<> Runtime::Impl::load(Impl* self, HostPtr host) {
  env::Scheduler& scheduler = self->env.scheduler;
  const Instant begun = scheduler.now();
  self->env.trace.info("coord.load",
                       {{"topic", host->at.topic}, {"partition", host->at.partition}, {"leader_epoch", host->epoch}});
  std::optional<Standbys::Ready> ready = co_await self->standbys->take(host->at.partition);
  if (ready && env::buggify(self->env, "coord.load_from_the_start")) ready.reset();
  if (ready) ORDEAL_MARK("coord.loaded_from_standby");
  if (!ready) ready = co_await self->standbys->make(host->at.partition);
  if (host->dropped) co_return;
  std::unique_ptr<Shard> shard = std::move(ready->shard);
  host->view = ready->view;
  Replayed total{ready->next, 0};
  if (auto old = self->resumed(host->at.partition)) {
    shard = std::move(old);
    total.next = std::numeric_limits<Offset>::max();  // whatever others wrote meanwhile
    host->view.number = 0;                            // and the view does not become like it
  }
  while (true) {
    const auto ends = self->log.ends(host->at, host->epoch);
    if (!ends) co_return self->drop(host, "deposed");
    total.next = std::max(total.next, ends->start);
    host->end = ends->end;
    if (total.next >= ends->end) break;
    const std::size_t bytes = env::buggify(self->env, "coord.load_slowly") ? 1 : self->options.load_bytes;
    const auto chunk = co_await self->log.read(host->at, host->epoch, total.next, bytes);
    if (host->dropped) co_return;
    if (!chunk && chunk.error() == ErrorCode::not_leader_or_follower) {
      co_return self->drop(host, "deposed");
    }
    if (!chunk) {
      const Error unread{Errc::corrupt, "read: " + std::string(wire::error_name(chunk.error()))};
      co_return self->damaged(host, unread);
    }
    if (const auto now = self->log.copy_ends(host->at); now && now->purges.overtook(total.next, ready->purges))
      co_return self->drop_and_load_again(host);
    const Result<Replayed> part = replay_batches(*shard, chunk->view, total.next);
    if (!part) co_return self->damaged(host, part.error());
    total.records += part->records;
    // Nothing there: the end of the log lies past its last batch.
    total.next = part->next > total.next ? part->next : ends->end;
    const bool go_on = co_await self->gate.sleep_for(0ns);  // others have a turn
    if (!go_on || host->dropped) co_return;
  }
  host->shard = std::move(shard);
  host->state = ShardHost::State::active;
  const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(scheduler.now() - begun).count();
  self->env.trace.info("coord.loaded", {{"topic", host->at.topic},
                                        {"partition", host->at.partition},
                                        {"leader_epoch", host->epoch},
                                        {"from", ready->source},
                                        {"records", total.records},
                                        {"ms", static_cast<std::int64_t>(ms)}});
  host->events.push_front([self](const HostPtr& at) {
    const Now when = self->now();
    self->perform(at, at->shard->on_loaded(when), when);
  });
  if (self->view.kept()) self->gate.spawn(keep_view(self, host), "coord.view");
  self->pump(host);
}

}  // namespace ordeal::coord
