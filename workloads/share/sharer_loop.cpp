// Runs a member of the `share` workload and records each step.
#include "workloads/share/sharer_loop.h"

#include <fmt/format.h>

#include <algorithm>

#include "workloads/config/client_settings.h"
#include "workloads/history/payload.h"
#include "workloads/history/shares.h"
#include "workloads/recording/recorded_producer.h"

namespace ordeal::workload {

constexpr std::size_t kDrainRecords = 200;  // per poll, so that the drain ends even if earlier polls were small

SharerLoop::SharerLoop(ClientContext context, const ShareConfig& share)
    : context_(std::move(context)),
      share_(&share),
      run_hash_(history::run_hash(context_.config.run_id)),
      random_(context_.random("sharer")),
      incarnations_(context_, share.workers,
                    {share.crash_every_s, share.back_after_s, share.slow_every_s, share.slow_s}),
      departures_({share.leave_every_s, share.back_after_s, 0, 0}, context_.random("departures"), context_.time()),
      lower_at_(share.lowered_limit > 0 && context_.index == 0 ? context_.time().in_seconds(share.lower_after_s)
                                                               : Instant::max()) {}

Status SharerLoop::come_up() {
  ORDEAL_TRY(incarnations_.begin());
  auto settings = settings_for<client::ShareSettings>(context_.config, context_.name(share_->group));
  settings.group = share_->group;
  settings.topics = topic_names(context_.config);
  settings.poll_interval_ms = context_.config.poll_interval_ms;
  settings.poll_max = static_cast<std::size_t>(share_->poll_max);
  settings.max_poll_interval_ms = share_->session_timeout_ms;
  settings.exact = happens(random_, share_->exact_share);
  auto made = context_.family.sharer(settings, context_.config.objects());
  if (!made) return fail(made.error());
  client_ = std::move(*made);
  return {};
}

void SharerLoop::end(const std::string& why) {
  incarnations_.end(why);
  client_.reset();
  incarnations_.stay_away();
}

std::vector<Taken> SharerLoop::poll(bool draining) {
  history::Recorder& recorder = *context_.recorder;
  const std::uint16_t process = incarnations_.process();
  const Instant began = context_.now();
  recorder.poll_invoke(began, process);
  recorder.append(history::acquire_begins(began, process, client_->ahead()));
  const client::SharedBatch batch = client_->poll(context_.config.poll_interval_ms);
  const Instant now = context_.now();
  std::vector<Taken> taken;
  for (std::size_t i = 0; i < batch.records.size(); ++i) {
    const client::Received& received = batch.records[i];
    recorder.append(history::acquired(now, process, static_cast<std::uint16_t>(received.object), received.offset,
                                      batch.deliveries[i], batch.node));
    taken.push_back(record_read(recorder, run_hash_, now, process, received));
  }
  for (const std::size_t object : batch.asked) {
    history::Record of_all =
        history::acquired(now, process, static_cast<std::uint16_t>(object), kNoOffset, -1, batch.node);
    if (batch.lost) of_all.type = history::Type::info;
    if (batch.lost || (draining && taken.empty() && batch.errors.empty())) recorder.append(of_all);
  }
  record_passed_over(batch, now);
  recorder.poll_done(now, process, history::Type::ok, std::ssize(taken));
  for (const client::ConsumeError& error : batch.errors)
    recorder.note(fmt::format("process {}: {}: {}", process, error.error, error.text));
  context_.progress.reads += taken.size();
  if (!taken.empty() && !std::exchange(seen_record_, true)) ++context_.progress.connected;
  deliveries_ = batch.deliveries;
  return taken;
}

// Only a sample is recorded, because a busy member passes over most of its partitions in every fetch.
void SharerLoop::record_passed_over(const client::SharedBatch& batch, Instant now) {
  constexpr Duration kSampleEvery = 100ms;
  if (batch.lost || !batch.errors.empty()) return;
  for (const std::size_t object : batch.asked) {
    if (now < passed_over_at_[object] + kSampleEvery) continue;
    if (std::ranges::find(batch.records, object, &client::Received::object) != batch.records.end()) continue;
    passed_over_at_[object] = now;
    context_.recorder->append(history::acquired(now, incarnations_.process(), static_cast<std::uint16_t>(object),
                                                kNoOffset, history::kPassedOver, batch.node));
  }
}

void SharerLoop::acknowledge(const std::vector<client::Acknowledgement>& all) {
  history::Recorder& recorder = *context_.recorder;
  const auto record = [&](Instant now, history::Type type, const client::Acknowledgement& one, std::uint16_t error) {
    recorder.append(history::acknowledgement(now, type, incarnations_.process(), static_cast<std::uint16_t>(one.object),
                                             one.offset, one.outcome, error));
  };
  const Instant began = context_.now();
  for (const client::Acknowledgement& one : all) record(began, history::Type::invoke, one, 0);
  const std::map<std::size_t, client::CallResult> results = client_->acknowledge(all);
  const Instant now = context_.now();
  if (std::ranges::any_of(results, [](const auto& result) { return result.second.ok(); }))
    ++context_.progress.member_commits;
  for (const client::Acknowledgement& one : all) {
    const client::CallResult& result = results.at(one.object);
    if (result.ok())
      record(now, history::Type::ok, one, 0);
    else
      record(now, result.refused ? history::Type::fail : history::Type::info, one, recorder.error_id(error_of(result)));
  }
}

void SharerLoop::lower_limit() {
  history::Recorder& recorder = *context_.recorder;
  const auto record = [&](history::Type type, std::uint16_t error) {
    recorder.append(
        history::limit_lowered(context_.now(), type, incarnations_.process(), share_->lowered_limit, error));
  };
  record(history::Type::invoke, 0);
  const client::CallResult result = client_->configure(history::kShareLimit, std::to_string(share_->lowered_limit));
  record(result.ok() ? history::Type::ok : history::Type::info, result.ok() ? 0 : recorder.error_id(error_of(result)));
  lower_at_ = result.ok() ? Instant::max() : context_.time().in_seconds(2);
}

void SharerLoop::linger(const std::vector<Taken>& taken) {
  const auto work = [this] {
    context_.time().sleep_for(1ms * random_.below(static_cast<std::uint64_t>(share_->lock_ms)));
  };
  work();
  if (!client_->renews() || !random_.chance(1, 3)) return;
  std::vector<client::Acknowledgement> all;
  all.reserve(taken.size());
  for (const Taken& record : taken) all.push_back({record.object, record.offset, history::Outcome::renew});
  acknowledge(all);
  work();
}

history::Outcome SharerLoop::outcome_for(const Taken& record) {
  Random of_record(record.value);
  if (happens(of_record, share_->poison_share) || happens(random_, share_->release_share))
    return history::Outcome::release;
  return happens(random_, share_->reject_share) ? history::Outcome::reject : history::Outcome::accept;
}

Status SharerLoop::round(bool draining) {
  if (client_ == nullptr) return incarnations_.is_back() ? come_up() : Status{};
  if (draining) client_->take_more(kDrainRecords);
  const std::vector<Taken> taken = poll(draining);
  ORDEAL_TRY(context_.recorder->status());
  if (const auto broken = client_->broken()) return fail(*broken);
  if (taken.empty()) return {};
  if (!draining && happens(random_, share_->linger_share)) linger(taken);
  incarnations_.stand_still();
  if (incarnations_.crash_due()) {
    const bool hangs = random_.chance(1, 2);
    if (hangs) hanging_ = std::move(client_);
    end(hangs ? "hangs indefinitely" : "crashed");
    return {};
  }
  std::vector<client::Acknowledgement> all;
  all.reserve(taken.size());
  bool at_lower_limit = false;  // it releases a record for which lowering the limit matters
  for (std::size_t i = 0; i < taken.size(); ++i) {
    const history::Outcome outcome = draining ? history::Outcome::accept : outcome_for(taken[i]);
    all.push_back({taken[i].object, taken[i].offset, outcome});
    at_lower_limit |= outcome == history::Outcome::release && deliveries_[i] >= share_->lowered_limit;
  }
  acknowledge(all);
  quiet_since_ = context_.now();
  if (at_lower_limit && context_.now() >= lower_at_) lower_limit();
  if (departures_.crash_due()) {
    client_->leave();
    end("left");
  }
  return {};
}

// If the group's lag is unavailable, the drain ends once crashed members have lost their partitions and locks and no
// record has arrived.
bool SharerLoop::drained() {
  constexpr Duration kLookEvery = 500ms;
  constexpr Duration kSlack = 4s;
  const Instant now = context_.now();
  if (client_ == nullptr) quiet_since_ = now;
  if (now < std::max(look_at_, quiet_since_ + kLookEvery)) return false;
  const std::optional<std::int64_t> lag = client_->lag();
  look_at_ = context_.now() + kLookEvery;
  if (lag && lag != std::exchange(lag_, lag)) quiet_since_ = now;  // other members are making progress
  if (lag_ == 0) return true;
  const Duration wait = lag_ ? history::kShareDrainWait : kSlack;
  if (now - quiet_since_ < 1ms * (share_->session_timeout_ms + share_->lock_ms) + wait) return false;
  if (lag_)
    context_.progress.was_not_served(
        fmt::format("{} records of {} remain unacknowledged, but none is being delivered", *lag_, share_->group));
  return true;
}

Status SharerLoop::run(const Stage& stage) {
  while (!stage.ended) {
    const bool draining = stage.draining;
    if (draining) {
      incarnations_.calm();
      departures_.calm();
      if (drained()) break;
    }
    ORDEAL_TRY(round(draining));
    if (!draining) quiet_since_ = context_.now();  // it may have been paused while records were available
  }
  if (client_) client_->leave();
  client_.reset();
  hanging_.reset();
  return context_.recorder->close();
}

}  // namespace ordeal::workload
