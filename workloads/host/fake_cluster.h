// A cluster in memory for the tests of workloads: one group, transactions, and failures on demand. Header only;
// included by tests alone. One member owns everything: the newest; an older one learns at its next poll that it has
// lost it.
#pragma once

#include <atomic>
#include <algorithm>
#include <deque>
#include <map>
#include <mutex>
#include <thread>
#include <utility>

#include "workloads/client/client.h"

namespace ordeal::workload::fake {

using client::TxnResult;

struct Entry {
  std::string key;
  Bytes value;
  bool committed = true;  // false: in an aborted transaction, or in none that has ended
};

struct Cluster {
  std::mutex mutex;
  std::map<TopicPartition, std::vector<Entry>> log;
  std::map<TopicPartition, Offset> committed;
  std::map<TopicPartition, Offset> starts;  // where a log begins that has lost records to retention
  std::int32_t generation = 0;
  std::atomic<int> producers = 0;
  // What comes next of each kind of call, first come first served; empty: success.
  std::deque<TxnResult> commits;
  std::deque<client::CallResult> group_commits;
  std::deque<std::string> deliveries;  // error names; "" is success

  std::size_t outputs(const std::string& topic) {
    const std::lock_guard lock(mutex);
    std::size_t count = 0;
    for (const auto& [tp, entries] : log) {
      for (const Entry& entry : entries) count += tp.topic == topic && entry.committed ? 1 : 0;
    }
    return count;
  }
};

template <class T>
T next_of(std::deque<T>& planned) {
  if (planned.empty()) return {};
  T first = planned.front();
  planned.pop_front();
  return first;
}

class Producer final : public client::TransactionalClient {
 public:
  Producer(Cluster& cluster, client::OnDelivery on_delivery)
      : cluster_(cluster), on_delivery_(std::move(on_delivery)) {}

  std::optional<client::Refused> produce(const TopicPartition& to, std::optional<ByteView> key, ByteView value,
                                         std::uint64_t tag) override {
    const std::lock_guard lock(cluster_.mutex);
    client::Delivery delivery;
    delivery.tag = tag;
    delivery.error = next_of(cluster_.deliveries);
    if (delivery.error.empty()) {
      auto& log = cluster_.log[to];
      delivery.offset = static_cast<Offset>(log.size());
      Entry entry;
      if (key) entry.key.assign(reinterpret_cast<const char*>(key->data()), key->size());
      entry.value.assign(value.begin(), value.end());
      entry.committed = !open_;
      if (open_) written_.emplace_back(to, log.size());
      log.push_back(std::move(entry));
    }
    waiting_.push_back(delivery);
    return std::nullopt;
  }
  int poll(int) override {
    const auto served = std::exchange(waiting_, {});
    for (const client::Delivery& delivery : served) {
      failed_ = failed_ || !delivery.error.empty();
      on_delivery_(delivery);
    }
    return static_cast<int>(served.size());
  }
  std::size_t queued() const override { return waiting_.size(); }
  std::optional<Error> fatal_error() const override { return std::nullopt; }
  void purge_all() override { poll(0); }

  TxnResult init(int) override { return {}; }
  TxnResult begin() override {
    open_ = true;
    failed_ = false;
    return {};
  }
  TxnResult send_offsets(const std::vector<client::Position>& next, const std::vector<TopicPartition>& table,
                         const client::Membership& who, int) override {
    const std::lock_guard lock(cluster_.mutex);
    if (who.generation != cluster_.generation) return {{"ILLEGAL_GENERATION", "fenced"}, TxnResult::Next::abort, false};
    for (const client::Position& position : next) staged_[table[position.object]] = position.offset;
    return {};
  }
  TxnResult commit(int) override {
    poll(0);
    if (failed_) return {{"_ABORT", "a record failed"}, TxnResult::Next::abort, true};
    const std::lock_guard lock(cluster_.mutex);
    TxnResult result = next_of(cluster_.commits);
    if (result.next == TxnResult::Next::again || result.next == TxnResult::Next::abort) return result;
    if (result.ok()) end(true);
    return result;
  }
  TxnResult abort(int) override {
    poll(0);
    const std::lock_guard lock(cluster_.mutex);
    end(false);
    return {};
  }

 private:
  void end(bool commit) {
    for (const auto& [tp, at] : written_) cluster_.log[tp][at].committed = commit;
    for (const auto& [tp, offset] : staged_) {
      if (commit) cluster_.committed[tp] = offset;
    }
    written_.clear();
    staged_.clear();
    open_ = false;
  }

  Cluster& cluster_;
  client::OnDelivery on_delivery_;
  std::vector<client::Delivery> waiting_;
  std::vector<std::pair<TopicPartition, std::size_t>> written_;
  std::map<TopicPartition, Offset> staged_;
  bool open_ = false;
  bool failed_ = false;
};

class Member final : public client::GroupClient {
 public:
  Member(Cluster& cluster, std::vector<TopicPartition> table, client::OnRebalance on_rebalance)
      : cluster_(cluster), table_(std::move(table)), on_rebalance_(std::move(on_rebalance)) {}

  Status assign(const std::vector<client::Position>& positions) override {
    at_.clear();
    for (const client::Position& position : positions) at_[position.object] = std::max<Offset>(0, position.offset);
    return {};
  }
  Status seek(const client::Position& to) override {
    if (!at_.contains(to.object)) return fail(Errc::internal, "not assigned");
    const std::lock_guard lock(cluster_.mutex);
    at_[to.object] = to.offset < 0 ? cluster_.starts[table_[to.object]] : to.offset;
    return {};
  }
  client::ConsumedBatch poll(int, std::size_t max) override {
    rebalance();
    client::ConsumedBatch batch;
    auto kept = std::make_shared<std::deque<Entry>>();
    batch.memory = kept;
    {
      const std::lock_guard lock(cluster_.mutex);
      for (auto& [object, offset] : at_) {
        const auto& log = cluster_.log[table_[object]];
        if (offset < cluster_.starts[table_[object]]) {
          batch.errors.push_back({object, "OFFSET_OUT_OF_RANGE", "retention was here"});
          continue;
        }
        for (; batch.records.size() < max && offset < static_cast<Offset>(log.size()); ++offset) {
          const Entry& entry = kept->emplace_back(log[static_cast<std::size_t>(offset)]);
          if (!entry.committed) continue;
          client::Received received;
          received.object = object;
          received.offset = offset;
          received.value = entry.value;
          received.key = as_bytes(entry.key);
          batch.records.push_back(received);
        }
      }
    }
    if (batch.records.empty()) std::this_thread::sleep_for(std::chrono::milliseconds(1));
    return batch;
  }
  Status subscribe(const std::vector<std::string>& topics) override {
    const std::lock_guard lock(cluster_.mutex);
    topics_ = topics;
    mine_ = ++cluster_.generation;
    fresh_ = true;
    return {};
  }
  client::Membership membership() const override {
    const std::lock_guard lock(cluster_.mutex);
    client::Membership who;
    who.known = true;
    who.generation = lost_ ? -1 : mine_;
    who.member = lost_ ? "" : "m" + std::to_string(mine_);
    who.proof = std::make_shared<int>(0);
    return who;
  }
  client::CallResult commit(const std::vector<client::Position>& next) override {
    const std::lock_guard lock(cluster_.mutex);
    client::CallResult result = next_of(cluster_.group_commits);
    if (!result.ok()) return result;
    if (mine_ != cluster_.generation) return {"ILLEGAL_GENERATION", "fenced"};
    for (const client::Position& position : next) cluster_.committed[table_[position.object]] = position.offset;
    return {};
  }
  Result<std::vector<client::Position>> committed(const std::vector<std::size_t>& objects, int) override {
    const std::lock_guard lock(cluster_.mutex);
    std::vector<client::Position> held;
    for (const std::size_t object : objects) {
      const auto found = cluster_.committed.find(table_[object]);
      held.push_back({object, found == cluster_.committed.end() ? kNoOffset : found->second});
    }
    return held;
  }
  client::CallResult leave() override {
    lost_ = true;
    return {};
  }

 private:
  void rebalance() {
    client::Rebalance told;
    {
      const std::lock_guard lock(cluster_.mutex);
      if (mine_ == 0 || (!fresh_ && mine_ == cluster_.generation) || lost_) return;
      if (fresh_) {
        for (std::size_t i = 0; i < table_.size(); ++i) {
          if (std::ranges::find(topics_, table_[i].topic) == topics_.end()) continue;
          const auto found = cluster_.committed.find(table_[i]);
          at_[i] = found == cluster_.committed.end() ? 0 : found->second;
          told.objects.push_back(i);
        }
      } else {
        told.kind = client::Rebalance::Kind::lost;
        for (const auto& [object, offset] : at_) told.objects.push_back(object);
        at_.clear();
        lost_ = true;
      }
      fresh_ = false;
    }
    told.membership = membership();
    if (on_rebalance_) on_rebalance_(told);
  }

  Cluster& cluster_;
  std::vector<TopicPartition> table_;
  client::OnRebalance on_rebalance_;
  std::vector<std::string> topics_;
  std::map<std::size_t, Offset> at_;
  std::int32_t mine_ = 0;
  bool fresh_ = false;
  bool lost_ = false;
};

class Family final : public client::ClientFamily {
 public:
  explicit Family(Cluster& cluster) : cluster_(cluster) {}
  std::string kind() const override { return "pretended"; }
  std::string version() const override { return "1"; }
  Result<std::unique_ptr<client::ProducerClient>> producer(const client::ProducerSettings&,
                                                           client::OnDelivery on_delivery) override {
    ++cluster_.producers;
    return std::make_unique<Producer>(cluster_, std::move(on_delivery));
  }
  Result<std::unique_ptr<client::ConsumerClient>> consumer(const client::ConsumerSettings&,
                                                           std::vector<TopicPartition> table) override {
    return std::make_unique<Member>(cluster_, std::move(table), nullptr);
  }
  Result<std::unique_ptr<client::GroupClient>> member(const client::GroupSettings&, std::vector<TopicPartition> table,
                                                      client::OnRebalance on_rebalance) override {
    return std::make_unique<Member>(cluster_, std::move(table), std::move(on_rebalance));
  }
  Result<std::unique_ptr<client::TransactionalClient>> transactional(const client::TxnSettings&,
                                                                     client::OnDelivery on_delivery) override {
    ++cluster_.producers;
    return std::make_unique<Producer>(cluster_, std::move(on_delivery));
  }

 private:
  Cluster& cluster_;
};

}  // namespace ordeal::workload::fake
