#include "workloads/recording/recorded_producer.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "broker/base/check.h"
#include "workloads/history/payload.h"
#include "workloads/recording/record_delivery.h"

namespace ordeal::workload {

using history::Type;
using Next = client::TxnResult::Next;

namespace {
constexpr int kCallMs = 1000;  // of one attempt, so that the caller can look around
}

history::Membership membership_of(const client::Membership& who, const std::string& group,
                                  const std::string& instance) {
  return {group, who.member, instance, who.generation};
}

history::ErrorDetail error_of(const client::CallResult& result) {
  history::ErrorDetail why;
  why.class_name = result.error;
  why.text = result.text;
  return why;
}

RecordedProducer::RecordedProducer(history::Recorder& recorder, Progress& progress, std::uint16_t process,
                                   std::uint64_t& next_value, std::size_t value_size)
    : recorder_(recorder),
      progress_(progress),
      process_(process),
      next_value_(next_value),
      value_size_(value_size),
      run_hash_(history::run_hash(recorder.header().run_id)) {}

Status RecordedProducer::open_plain(client::ClientFamily& family, const client::ProducerSettings& settings) {
  time_ = &family.time();
  auto made = family.producer(settings, [this](const client::Delivery& delivery) { on_delivery(delivery); });
  if (!made) return fail(made.error());
  client_ = std::move(*made);
  return {};
}

Status RecordedProducer::open_transactional(client::ClientFamily& family, const client::TxnSettings& settings,
                                            Instant deadline) {
  time_ = &family.time();
  auto made = family.transactional(settings, [this](const client::Delivery& delivery) { on_delivery(delivery); });
  if (!made) return fail(made.error());
  txn_ = made->get();
  client_ = std::move(*made);
  timeout_ms_ = settings.transaction_timeout_ms;
  recorder_.txn_init_invoke(time_->now(), process_, settings.transactional_id);
  const Call result = persist([this](int ms) { return txn_->init(ms); }, deadline);
  if (result.ok()) {
    recorder_.txn_init_ok(time_->now(), process_, result.producer_id, result.producer_epoch);
    return {};
  }
  recorder_.txn_init_failed(time_->now(), process_, Type::info, error_of(result));
  finished_ = true;
  return fail(Errc::not_found, fmt::format("{}: {}", result.error, result.text));
}

template <class Attempt>
RecordedProducer::Call RecordedProducer::persist(Attempt attempt, Instant deadline) {
  while (true) {
    Call result = attempt(once_ms_.value_or(kCallMs));
    if (!result.ok()) error_ = result.error;
    if (once_ms_ || result.next != Next::again || time_->now() >= deadline) return result;
    client_->poll(20);
  }
}

void RecordedProducer::on_delivery(const client::Delivery& delivery) {
  const bool acknowledged = record_delivery(recorder_, progress_, time_->now(), process_, delivery);
  if (!acknowledged) ++failed_;
  if (acknowledged && !std::exchange(seen_ok_, true)) progress_.connected.fetch_add(1);
}

std::uint64_t RecordedProducer::send(const TopicPartition& to, std::uint16_t object, ByteView key,
                                     std::optional<Input> made_of) {
  const std::uint64_t value = recorder_.value_id(next_value_++);
  const Bytes payload = history::make_payload(run_hash_, {value, object}, value_size_);
  const Instant now = time_->now();
  if (made_of) recorder_.made_of(now, process_, value, made_of->object, made_of->offset);
  recorder_.send_invoke(now, process_, object, value, txn());
  progress_.invoked.fetch_add(1, std::memory_order_relaxed);
  const auto refused = client_->produce(to, key_to_send(key), payload, pack_tag(value, object));
  if (refused) {
    ++failed_;
    record_refusal(recorder_, progress_, time_->now(), process_, object, value, refused->error, refused->text);
  }
  return value;
}

bool RecordedProducer::settled(Instant deadline) {
  while (client_->queued() > 0 && !client_->broken() && time_->now() < deadline) client_->poll(20);
  client_->poll(0);
  for (const client::Reset& reset : client_->take_resets()) record_reset(recorder_, time_->now(), process_, reset);
  if (client_->queued() > 0 || client_->fatal_error()) {  // what is open then stays unknown
    client_->purge_all();
    finished_ = true;
  }
  return failed_ == 0 && !finished_;
}

Instant RecordedProducer::patience() const { return time_->now() + std::chrono::milliseconds(2 * timeout_ms_); }

Status RecordedProducer::begin() {
  ORDEAL_CHECK(txn_ != nullptr && !open_ && !finished_);
  const Call result = txn_->begin();
  if (!result.ok()) {
    recorder_.note(
        fmt::format("process {} could not begin a transaction: {}: {}", process_, result.error, result.text));
    finished_ = true;
    error_ = result.error;
    return fail(Errc::closed, result.text);
  }
  failed_ = 0;
  open_ = true;
  recorder_.txn_begin(time_->now(), process_, ++number_);
  return {};
}

bool RecordedProducer::send_offsets(const std::vector<client::Position>& next, const std::vector<TopicPartition>& table,
                                    const client::Membership& who, const std::string& group,
                                    const std::string& instance) {
  const history::Membership as = membership_of(who, group, instance);
  const Instant asked = time_->now();
  for (const client::Position& position : next)
    recorder_.offset_commit_invoke(asked, process_, static_cast<std::uint16_t>(position.object), position.offset, as,
                                   number_);
  const Call result = persist([&](int ms) { return txn_->send_offsets(next, table, who, ms); }, patience());
  const history::ErrorDetail why = error_of(result);
  const Instant now = time_->now();
  for (const client::Position& position : next)
    recorder_.offset_commit_done(now, process_, static_cast<std::uint16_t>(position.object), position.offset,
                                 result.ok() ? Type::ok : Type::info, result.ok() ? nullptr : &why);
  if (result.next == Next::end) finished_ = true;
  return result.ok();
}

void RecordedProducer::end_done(bool commit, Type type, const Call& why) {
  const history::ErrorDetail detail = error_of(why);
  recorder_.txn_end_done(time_->now(), process_, number_, commit, type, why.ok() ? nullptr : &detail);
  if (type == Type::info) finished_ = true;
  if (type == Type::ok || type == Type::info) open_ = false;
}

RecordedProducer::Fate RecordedProducer::commit() {
  recorder_.txn_end_invoke(time_->now(), process_, number_, true);
  const Call result = persist([this](int ms) { return txn_->commit(ms); }, patience());
  if (result.ok()) {
    end_done(true, Type::ok, result);
    return Fate::committed;
  }
  if (result.never_asked && (result.next != Next::again || once_ms_)) {
    finished_ = finished_ || result.next == Next::end;
    end_done(true, Type::fail, result);
    return abort();
  }
  end_done(true, Type::info, result);
  return Fate::unknown;
}

RecordedProducer::Fate RecordedProducer::abort() {
  if (finished_) {  // nothing more can be asked of this client; whoever takes over aborts it
    open_ = false;
    return Fate::unknown;
  }
  recorder_.txn_end_invoke(time_->now(), process_, number_, false);
  const Call result = persist([this](int ms) { return txn_->abort(ms); }, patience());
  end_done(false, result.ok() ? Type::ok : Type::info, result);
  return result.ok() ? Fate::aborted : Fate::unknown;
}

}  // namespace ordeal::workload
