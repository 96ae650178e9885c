#include "workloads/txn/client.h"

#include <set>
#include <utility>

#include "workloads/config/client_settings.h"

namespace ordeal::workload {
namespace {
constexpr Duration kStartPatience = 20s;
constexpr Duration kAwaitTimeout = 1s;  // a longer wait could make the transaction time out
constexpr int kAwaitPollMs = 20;
}  // namespace

TxnClient::TxnClient(ClientContext context, const TxnConfig& txn)
    : context_(std::move(context)),
      txn_(txn),
      random_(context_.random("txn")),
      lives_(context_, txn.workers, {txn.crash_every_s, txn.back_after_s, txn.slow_every_s, txn.slow_s}),
      objects_(context_.config.objects()) {}

bool TxnClient::chance(double share) { return happens(random_, share); }

Status TxnClient::come_up() {
  ORDEAL_TRY(lives_.begin());
  const std::string name = context_.name(txn_.group);
  const client::TxnSettings producing = transactional_settings(context_.config, name, txn_.transaction_timeout_ms);
  producer_ = std::make_unique<RecordedProducer>(*context_.recorder, context_.progress, lives_.process(), next_value_,
                                                 static_cast<std::size_t>(context_.config.value_size));
  const Status opened = producer_->open_transactional(context_.family, producing, context_.now() + kStartPatience);
  if (!opened) {
    if (opened.error().code != Errc::not_found) return opened;
    end(opened.error().text);
    return {};
  }
  const client::GroupSettings reading = member_settings(context_.config, txn_, name, txn_.poll_max);
  member_ = std::make_unique<GroupMember>(*context_.recorder, context_.progress, lives_.process(), objects_);
  ORDEAL_TRY(member_->open(context_.family, reading));
  subscribed_ = calm_ || chance(txn_.subscribe_share);
  if (!subscribed_) return choose_partitions();
  return member_->subscribe(topic_names(context_.config));
}

// Some of the partitions, from their start or from where this client was when it last had them.
Status TxnClient::choose_partitions() {
  choose_at_ =
      txn_.reassign_every_s > 0
          ? context_.time().in_seconds(txn_.reassign_every_s * 2 * static_cast<double>(random_.below(1000)) / 1000)
          : Instant::max();
  const bool from_start = chance(0.25);
  std::vector<client::Position> positions;
  for (std::size_t i = 0; i < objects_.size(); ++i) {
    if (!chance(0.5)) continue;
    const auto known = read_to_.find(i);
    positions.push_back({i, from_start || known == read_to_.end() ? 0 : known->second});
  }
  if (positions.empty()) positions.push_back({random_.below(objects_.size()), 0});
  return member_->assign(positions);
}

void TxnClient::crash() {
  lives_.end("crashed");
  vanish();
}

// It cannot go on, and closes its clients like any program: a group that had to wait for it would seldom be whole.
void TxnClient::end(const std::string& why) {
  lives_.end(why);
  if (member_ && subscribed_) member_->leave();
  vanish();
}

void TxnClient::vanish() {
  member_.reset();
  producer_.reset();
  lives_.stay_away();
}

void TxnClient::await_outcomes() {
  const Instant deadline = context_.now() + kAwaitTimeout;
  while (producer_->client().queued() > 0 && context_.now() < deadline) producer_->poll(kAwaitPollMs);
}

// The sends and polls of one transaction; what the polls returned.
std::vector<Taken> TxnClient::steps() {
  std::vector<Taken> taken;
  const std::uint64_t length = 1 + random_.below(static_cast<std::uint64_t>(txn_.length_max));
  for (std::uint64_t step = 0; step < length; ++step) {
    if (chance(txn_.poll_share)) {
      for (const Taken& record :
           member_->poll(txn_.poll_wait_ms, static_cast<std::size_t>(txn_.poll_max), producer_->txn()))
        taken.push_back(record);
      continue;
    }
    const auto object = context_.progress.partitions.existing(objects_, random_.below(objects_.size()));
    const std::string key = key_of(context_.config.keys, producer_->next_value());
    (void)producer_->send(objects_[object], object, as_bytes(key), std::nullopt);
    // Without a share, no random number is used, so that stored simulations replay unchanged.
    if (txn_.await_share > 0 && chance(txn_.await_share)) await_outcomes();
  }
  return taken;
}

void TxnClient::transact() {
  if (!producer_->begin()) return end("it could not begin a transaction");
  const std::uint64_t rebalances = member_->rebalances();
  const std::vector<Taken> taken = steps();
  if (lives_.crash_due()) return crash();
  lives_.stand_still();
  bool wanted = !chance(txn_.abort_share);
  // What was read before a rebalance was read in another generation: it is not committed in the name of this one.
  const bool one_generation = member_->rebalances() == rebalances && member_->joined();
  if (subscribed_ && !taken.empty())
    wanted = wanted && one_generation &&
             producer_->send_offsets(positions_after(taken), objects_, member_->who(), txn_.group, "");
  const auto fate = wanted ? producer_->commit() : producer_->abort();
  if (producer_->finished()) return end("the outcome of its transaction is unknown, or it was fenced");
  if (fate == RecordedProducer::Fate::committed) {
    if (subscribed_ && !taken.empty()) {
      context_.progress.has_txn_offsets = true;
      context_.progress.member_commits.fetch_add(1, std::memory_order_relaxed);
    }
    for (const client::Position& position : positions_after(taken)) read_to_[position.object] = position.offset;
    return;
  }
  std::vector<client::Position> back;
  for (const client::Position& position : positions_of(taken)) {
    if (member_->owned().contains(position.object)) back.push_back(position);
  }
  if (!member_->rewind(back)) end("it could not rewind to the start of its transaction");
}

Status TxnClient::round() {
  if (member_ == nullptr) return lives_.is_back() ? come_up() : Status{};
  if (!subscribed_ && context_.now() >= choose_at_) ORDEAL_TRY(choose_partitions());
  transact();
  ORDEAL_TRY(context_.recorder->status());
  if (member_ == nullptr) return {};
  producer_->poll(0);
  for (const auto& broken : {member_->broken(), producer_->broken()}) {
    if (broken) return fail(*broken);
  }
  if (member_->finished()) end("the group fenced it");
  return {};
}

// The group has the last word: who chose its partitions itself joins it now.
void TxnClient::calm_down() {
  if (std::exchange(calm_, true)) return;
  lives_.calm();
  if (member_ && !subscribed_) end("it joins the group");
}

Status TxnClient::run(const Stage& stage) {
  const double rate = txn_.workers > 0 ? static_cast<double>(context_.config.rate) / txn_.workers : 0;
  const Instant start = context_.now();
  std::uint64_t done = 0;
  const auto heard = [this] { return txn_.subscribe_share <= 0 || context_.progress.has_txn_offsets; };
  while (!stage.draining || (!heard() && !stage.ended)) {
    if (stage.paused) {
      context_.time().sleep_for(20ms);
      continue;
    }
    if (stage.draining) calm_down();
    ORDEAL_TRY(round());
    ++done;
    if (rate <= 0) continue;
    // Behind its schedule it does not catch up: then the cluster sets the pace.
    const auto due = static_cast<std::uint64_t>(std::chrono::duration<double>(context_.now() - start).count() * rate);
    if (done > due) context_.time().sleep_for(std::chrono::milliseconds(static_cast<std::int64_t>(1000 / rate)));
  }
  if (member_) member_->leave();
  member_.reset();
  producer_.reset();
  return context_.recorder->close();
}

}  // namespace ordeal::workload
