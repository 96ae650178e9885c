#include "workloads/eos/sink.h"

#include <fmt/format.h>

#include "workloads/config/client_settings.h"
#include "workloads/history/payload.h"

namespace ordeal::workload {
namespace {
constexpr Duration kQuiet = 2s;
constexpr Duration kLongest = 20s;  // of the reading after the last call
}  // namespace

DedupSink::DedupSink(const LogConfig& config, const std::string& topic, client::ClientFamily& family,
                     std::uint16_t process, std::unique_ptr<history::Recorder> recorder, Progress& progress)
    : config_(config),
      family_(family),
      process_(process),
      recorder_(std::move(recorder)),
      progress_(progress),
      objects_(config.objects()),
      mine_(config.objects_in(topic)),
      run_hash_(history::run_hash(config.run_id)) {}

Status DedupSink::open() {
  auto settings = settings_for<client::ConsumerSettings>(config_, recorder_->header().writer);
  settings.poll_interval_ms = config_.poll_interval_ms;
  auto made = family_.consumer(settings, objects_);
  if (!made) return fail(made.error());
  consumer_ = std::move(*made);
  std::vector<client::Position> positions;
  for (const std::uint16_t object : mine_) {
    positions.push_back({object, 0});
    recorder_->assign(family_.time().now(), process_, object, 0);
  }
  return consumer_->assign(positions);
}

std::size_t DedupSink::take(const client::ConsumedBatch& batch) {
  const Instant now = family_.time().now();
  for (const client::Received& received : batch.records) {
    const auto object = static_cast<std::uint16_t>(received.object);
    const history::Decoded decoded = history::decode_payload(run_hash_, received.value);
    const auto* value = std::get_if<history::PayloadValue>(&decoded);
    if (value == nullptr) {
      const auto& foreign = std::get<history::PayloadForeign>(decoded);
      recorder_->read_foreign(now, process_, object, received.offset, foreign.describe(received.value));
      continue;
    }
    recorder_->read(now, process_, object, received.offset, value->id, received.leader_epoch);
    const std::string input(reinterpret_cast<const char*>(received.key.data()), received.key.size());
    if (kept_.insert(input).second) recorder_->accept(now, process_, object, received.offset, value->id);
  }
  progress_.reads.fetch_add(batch.records.size(), std::memory_order_relaxed);
  return batch.records.size();
}

// The log lost the position we were at: start over, visibly. What is kept already stays kept.
void DedupSink::recover(const client::ConsumeError& error) {
  recorder_->note(fmt::format("process {}: {}: {}", process_, error.error, error.text));
  if (!error.object || (error.error != "OFFSET_OUT_OF_RANGE" && error.error != "_AUTO_OFFSET_RESET")) return;
  const Status sought = consumer_->seek({*error.object, client::kFromStart});
  if (!sought) recorder_->note(fmt::format("process {}: {}", process_, sought.error().text));
  recorder_->assign(family_.time().now(), process_, static_cast<std::uint16_t>(*error.object), 0);
}

Status DedupSink::run(const std::atomic<bool>& last_call) {
  const std::size_t poll_max = client::ConsumerSettings{}.poll_max;
  Instant quiet_since = family_.time().now();
  Instant called{};
  while (true) {
    if (last_call && called == Instant{}) called = quiet_since = family_.time().now();
    if (called != Instant{} && (family_.time().now() - quiet_since > kQuiet || family_.time().now() - called > kLongest)) break;
    recorder_->poll_invoke(family_.time().now(), process_);
    const client::ConsumedBatch batch = consumer_->poll(config_.poll_interval_ms, poll_max);
    const std::size_t count = take(batch);
    recorder_->poll_done(family_.time().now(), process_, history::Type::ok, static_cast<std::int64_t>(count));
    if (count > 0) quiet_since = family_.time().now();
    const auto broken = consumer_->broken();
    if (broken) return fail(*broken);
    for (const client::ConsumeError& error : batch.errors) recover(error);
    ORDEAL_TRY(recorder_->status());
  }
  return recorder_->close();
}

}  // namespace ordeal::workload
