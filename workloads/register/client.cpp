#include "workloads/register/client.h"

#include <algorithm>
#include <utility>

#include "workloads/config/client_settings.h"
#include "workloads/recording/recorded_producer.h"

namespace ordeal::workload {

using history::Type;

// Hosts and the clients of each take turns, as with the values of records.
RegisterClient::RegisterClient(ClientContext context, const RegisterConfig& reg)
    : context_(std::move(context)),
      reg_(reg),
      random_(context_.random("register")),
      lives_(context_, reg.workers, {reg.crash_every_s, reg.back_after_s, 0, 0}),
      objects_(context_.config.objects()),
      nobody_{reg.group, "", "", -1},
      next_(context_.config.value_offset + Offset{context_.config.value_stride} * context_.index),
      stride_(Offset{context_.config.value_stride} * std::max(1, reg.workers)) {}

Status RegisterClient::come_up() {
  ORDEAL_TRY(lives_.begin());
  auto settings = settings_for<client::GroupSettings>(context_.config, context_.name(reg_.group));
  settings.isolation = "read_committed";  // require stable offsets
  settings.group = reg_.group;
  auto made = context_.family.member(settings, objects_, nullptr);
  if (!made) return fail(made.error());
  client_ = std::move(*made);
  return {};
}

void RegisterClient::commit(std::uint16_t object) {
  const Offset value = std::exchange(next_, next_ + stride_);
  context_.recorder->offset_commit_invoke(context_.now(), lives_.process(), object, value, nobody_);
  context_.progress.invoked.fetch_add(1, std::memory_order_relaxed);
  const client::CallResult result = client_->commit({{object, value}});
  const history::ErrorDetail why = error_of(result);
  context_.recorder->offset_commit_done(context_.now(), lives_.process(), object, value,
                                        result.ok() ? Type::ok : Type::info, result.ok() ? nullptr : &why);
  (result.ok() ? context_.progress.ok : context_.progress.info).fetch_add(1, std::memory_order_relaxed);
  if (result.ok() && !std::exchange(answered_, true)) context_.progress.connected.fetch_add(1);
}

void RegisterClient::fetch(std::uint16_t object) {
  context_.recorder->offset_fetch_invoke(context_.now(), lives_.process(), object, nobody_, true);
  const auto held = client_->committed({object}, context_.config.request_timeout_ms);
  if (held) {
    context_.recorder->offset_fetch_ok(context_.now(), lives_.process(), object, held->front().offset);
    context_.progress.reads.fetch_add(1, std::memory_order_relaxed);
    return;
  }
  const history::ErrorDetail why = error_of({"OFFSET_FETCH_FAILED", held.error().text});
  context_.recorder->offset_fetch_failed(context_.now(), lives_.process(), object, Type::info, why);
}

Status RegisterClient::round() {
  if (client_ == nullptr) return lives_.is_back() ? come_up() : Status{};
  const std::size_t shared = std::min(objects_.size(), static_cast<std::size_t>(reg_.registers));
  const auto object = context_.progress.partitions.existing(objects_, random_.below(shared));
  if (happens(random_, reg_.commit_share))
    commit(object);
  else
    fetch(object);
  ORDEAL_TRY(context_.recorder->status());
  if (const auto broken = client_->broken()) return fail(*broken);
  if (lives_.crash_due()) {  // what it asked for last may still be on its way
    lives_.end("crashed");
    client_.reset();
    lives_.stay_away();
    return {};
  }
  const auto most = static_cast<std::uint64_t>(2 * reg_.pause_ms) + 1;
  context_.time().sleep_for(std::chrono::milliseconds(random_.below(most)));
  return {};
}

Status RegisterClient::run(const Stage& stage) {
  while (!stage.draining) {
    if (stage.paused)
      context_.time().sleep_for(20ms);
    else
      ORDEAL_TRY(round());
  }
  client_.reset();
  return context_.recorder->close();
}

}  // namespace ordeal::workload
