#include "workloads/recording/consumer_loop.h"

#include <fmt/format.h>

#include "workloads/config/client_settings.h"

namespace ordeal::workload {
namespace {

client::ConsumerSettings consumer_settings(const LogConfig& config, const std::string& client_id) {
  auto settings = settings_for<client::ConsumerSettings>(config, client_id);
  settings.isolation = config.isolation;
  settings.rack = rack_of(config, client_id);
  settings.poll_interval_ms = config.poll_interval_ms;
  settings.shows_damage = true;  // that a broker serves damaged batches is to be seen
  return settings;
}

}  // namespace

ConsumerLoop::ConsumerLoop(const LogConfig& config, client::ClientFamily& family, std::uint16_t process,
                           std::unique_ptr<history::Recorder> recorder, Progress& progress)
    : config_(config),
      family_(family),
      process_(process),
      recorder_(std::move(recorder)),
      progress_(progress),
      objects_(config.objects()),
      run_hash_(history::run_hash(config.run_id)) {}

Status ConsumerLoop::open() {
  auto made = family_.consumer(consumer_settings(config_, recorder_->header().writer), objects_);
  if (!made) return fail(made.error());
  consumer_ = std::move(*made);
  return assign_all();
}

Status ConsumerLoop::assign_all() {
  std::vector<client::Position> positions;
  for (std::size_t i = 0; i < objects_.size(); ++i) {
    positions.push_back({i, 0});
    if (progress_.demands) progress_.demands->read_to[recorder_->header().writer][i] = 0;
    recorder_->assign(family_.time().now(), process_, static_cast<std::uint16_t>(i), 0);
  }
  return consumer_->assign(positions);
}

void ConsumerLoop::record(const client::ConsumedBatch& batch) {
  const Instant now = family_.time().now();
  for (const client::Received& received : batch.records) {
    const auto object = static_cast<std::uint16_t>(received.object);
    if (progress_.demands) progress_.demands->read_to[recorder_->header().writer][object] = received.offset + 1;
    const history::Decoded decoded = history::decode_payload(run_hash_, received.value);
    if (const auto* value = std::get_if<history::PayloadValue>(&decoded)) {
      recorder_->read(now, process_, object, received.offset, value->id, received.leader_epoch);
    } else {
      const auto& foreign = std::get<history::PayloadForeign>(decoded);
      recorder_->read_foreign(now, process_, object, received.offset, foreign.describe(received.value), received.leader_epoch);
    }
  }
  progress_.reads.fetch_add(batch.records.size(), std::memory_order_relaxed);
  if (!batch.records.empty() && !std::exchange(seen_record_, true)) progress_.connected.fetch_add(1);
}

// The log lost the position we were at (truncation below it, or retention): start over, visibly.
void ConsumerLoop::recover(const client::ConsumeError& error, bool moved) {
  recorder_->note(fmt::format("process {}: {}: {}", process_, error.error, error.text));
  if (moved || !error.object || (error.error != "OFFSET_OUT_OF_RANGE" && error.error != "_AUTO_OFFSET_RESET")) return;
  const Status sought = consumer_->seek({*error.object, client::kFromStart});
  if (!sought) recorder_->note(fmt::format("process {}: {}", process_, sought.error().text));
  recorder_->assign(family_.time().now(), process_, static_cast<std::uint16_t>(*error.object), 0);
}

Status ConsumerLoop::run(const std::atomic<bool>& consuming) {
  const std::size_t poll_max = client::ConsumerSettings{}.poll_max;
  while (consuming.load(std::memory_order_relaxed)) {
    recorder_->poll_invoke(family_.time().now(), process_);
    const client::ConsumedBatch batch = consumer_->poll(config_.poll_interval_ms, poll_max);
    record(batch);
    const auto broken = consumer_->broken();
    if (broken) return fail(*broken);
    const auto count = static_cast<std::int64_t>(batch.records.size());
    recorder_->poll_done(family_.time().now(), process_, history::Type::ok, count);
    for (const client::ConsumeError& error : batch.errors)
      recover(error, std::ranges::any_of(batch.moved, [&](const client::Position& to) { return to.object == error.object; }));
    // A changed position orders nothing before it: it comes after the poll that noticed.
    for (const client::Position& to : batch.moved)
      recorder_->assign(family_.time().now(), process_, static_cast<std::uint16_t>(to.object), to.offset);
    if (!recorder_->status()) return recorder_->status();
  }
  return recorder_->close();
}

}  // namespace ordeal::workload
