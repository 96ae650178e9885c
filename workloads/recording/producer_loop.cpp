#include "workloads/recording/producer_loop.h"

#include <fmt/format.h>

#include <algorithm>

#include "workloads/config/client_settings.h"
#include "workloads/recording/record_delivery.h"

namespace ordeal::workload {
namespace {

constexpr std::uint16_t kProcessStep = 100;  // producers of a host are numbered below it

client::ProducerSettings producer_settings(const LogConfig& config, const std::string& client_id) {
  auto settings = settings_for<client::ProducerSettings>(config, client_id);
  settings.acks = config.acks;
  settings.idempotence = config.idempotence;
  settings.compression = config.compression;
  settings.linger_ms = config.linger_ms;
  settings.max_in_flight = config.max_in_flight;
  settings.retries = config.retries;
  settings.delivery_timeout_ms = config.delivery_timeout_ms;
  settings.first_sequence = config.first_sequence;
  settings.records_max = static_cast<std::size_t>(config.outstanding_max);
  return settings;
}

}  // namespace

ProducerLoop::ProducerLoop(const LogConfig& config, client::ClientFamily& family, std::int32_t index,
                           std::unique_ptr<history::Recorder> recorder, Progress& progress)
    : config_(config),
      family_(family),
      recorder_(std::move(recorder)),
      progress_(progress),
      random_(Random(config.seed).fork(fmt::format("producer-{}-{}", config.value_offset, index))),
      objects_(config.objects()),
      targets_(config.objects_in(config.produce_to)),
      run_hash_(history::run_hash(config.run_id)),
      process_(static_cast<std::uint16_t>(config.process_base + index)) {}

Status ProducerLoop::open() {
  if (progress_.demands) progress_.demands->acknowledged.try_emplace(recorder_->header().writer);
  auto made = family_.producer(producer_settings(config_, recorder_->header().writer),
                               [this](const client::Delivery& delivery) { on_delivery(delivery); });
  if (!made) return fail(made.error());
  producer_ = std::move(*made);
  return {};
}

void ProducerLoop::on_delivery(const client::Delivery& delivery) {
  const bool acknowledged = record_delivery(*recorder_, progress_, family_.time().now(), process_, delivery);
  if (acknowledged && !std::exchange(seen_ok_, true)) progress_.connected.fetch_add(1);
  if (acknowledged && progress_.demands) ++progress_.demands->acknowledged[recorder_->header().writer];
}

void ProducerLoop::send_one() {
  const std::uint64_t value = recorder_->value_id(next_value_++);
  const std::uint16_t object = progress_.partitions.existing(objects_, targets_[random_.below(targets_.size())]);
  const Bytes payload = history::make_payload(run_hash_, {value, object}, static_cast<std::size_t>(config_.value_size));
  const std::string key = key_of(config_.keys, value);
  recorder_->send_invoke(family_.time().now(), process_, object, value);
  progress_.invoked.fetch_add(1, std::memory_order_relaxed);
  const auto refused =
      producer_->produce(objects_[object], key_to_send(as_bytes(key)), payload, pack_tag(value, object));
  if (!refused) return;
  record_refusal(*recorder_, progress_, family_.time().now(), process_, object, value, refused->error, refused->text);
}

void ProducerLoop::record_resets() {
  for (const client::Reset& told : producer_->take_resets()) record_reset(*recorder_, family_.time().now(), process_, told);
}

Status ProducerLoop::replace_client_if_dead() {
  const auto fatal = producer_->fatal_error();
  if (!fatal) return {};
  recorder_->note(fmt::format("process {} ended: {}", process_, fatal->text));
  producer_->purge_all();  // their outcomes stay unknown
  // A new client is a new process: what the old one has on the wire may still land.
  process_ = static_cast<std::uint16_t>(process_ + kProcessStep);
  Status reopened = open();
  return reopened ? reopened : fail(reopened.error().at("a producer could not be replaced"));
}

Status ProducerLoop::run(const std::atomic<bool>& producing, const std::atomic<bool>& paused) {
  const double rate = config_.producers > 0 ? static_cast<double>(config_.rate) / config_.producers : 0;
  const Instant start = family_.time().now();
  std::uint64_t sent = 0;
  while (producing.load(std::memory_order_relaxed)) {
    const auto elapsed_us = static_cast<double>((family_.time().now() - start) / 1us);
    const auto due = rate > 0 ? static_cast<std::uint64_t>(elapsed_us * rate / 1e6) : sent + 256;
    const auto room_max = static_cast<std::size_t>(config_.outstanding_max);
    // When the client is stuck the schedule does not pile up: what could not be sent in its time is skipped.
    if (due > sent + 4096) sent = due - 4096;
    if (paused) sent = due;
    while (sent < due && producer_->queued() < room_max) {
      send_one();
      ++sent;
    }
    if (const Duration tick = family_.tick(); tick > Duration::zero())
      family_.time().sleep_for(rate > 0 ? tick : tick / 10);
    else
      producer_->poll(sent < due ? 10 : 1);
    record_resets();
    ORDEAL_TRY(replace_client_if_dead());
    ORDEAL_TRY(health());
  }
  return wind_down();
}

Status ProducerLoop::health() const {
  ORDEAL_TRY(recorder_->status());
  const auto broken = producer_->broken();
  if (broken) return fail(*broken);
  return {};
}

Status ProducerLoop::wind_down() {
  const Instant until = family_.time().in_seconds(config_.stop_grace_s);
  while (producer_->queued() > 0 && !producer_->broken() && family_.time().now() < until) producer_->poll(20);
  producer_->purge_all();
  record_resets();
  const auto broken = producer_->broken();
  ORDEAL_TRY(recorder_->close());
  if (broken) return fail(*broken);
  return {};
}

}  // namespace ordeal::workload
