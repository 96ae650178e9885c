// Reads the log for a share group, and trims the result to the acquired records.
#include "broker/coord/share/acquire.h"

#include <algorithm>
#include <set>

#include "broker/wire/record_batch.h"

namespace ordeal::coord::share {
namespace {

using Acquired = wire::ShareFetchResponse::Partition;

// The batches that were read: their description for the decider, and where each ends.
struct Scanned {
  std::vector<SharePartition::Batch> batches;
  std::vector<std::size_t> ends;
};

Scanned scan(const replica::FetchResult& read) {
  std::multimap<Offset, ProducerId> to_come;
  if (read.aborted)
    for (const replica::AbortedTransaction& aborted : *read.aborted)
      to_come.emplace(aborted.first_offset, aborted.producer_id);
  std::set<ProducerId> aborting;
  Scanned scanned;
  wire::BatchIterator batches(read.records.view);
  while (const std::optional<wire::BatchView> batch = batches.next()) {
    while (!to_come.empty() && to_come.begin()->first <= batch->last_offset())
      aborting.insert(to_come.extract(to_come.begin()).mapped());
    if (batch->is_control()) aborting.erase(batch->producer_id());
    scanned.batches.push_back({batch->base_offset(), batch->last_offset(),
                               batch->is_transactional() && aborting.contains(batch->producer_id())});
    scanned.ends.push_back(batches.position());
  }
  return scanned;
}

Slice cut_to(const std::vector<wire::AcquiredRecords>& acquired, const Scanned& scanned, const Slice& records) {
  const auto holding = [&](Offset offset) {
    return static_cast<std::size_t>(
        std::ranges::lower_bound(scanned.batches, offset, {}, &SharePartition::Batch::last) - scanned.batches.begin());
  };
  const std::size_t first = holding(acquired.front().first_offset);
  const std::size_t from = first == 0 ? 0 : scanned.ends[first - 1];
  return records.sub(from, scanned.ends[holding(acquired.back().last_offset)] - from);
}

class Acquisition {
 public:
  Acquisition(const Wiring& wiring, Queue& queue, Demand demand)
      : wiring_(&wiring),
        queue_(&queue),
        demand_(std::move(demand)),
        results_(demand_.partitions.size()),
        led_(results_.size()) {}

  env::Task<std::vector<Acquired>> run() {
    for (std::size_t i = 0; i < results_.size(); ++i) {
      results_[i].partition_index = demand_.partitions[i].second;
      const auto led = queue_->lead(demand_.partitions[i]);
      if (led)
        led_[i] = *led;
      else
        results_[i].error_code = led.error();
      if (led && demand_.max_bytes < 0) results_[i].error_code = wire::ErrorCode::unknown_server_error;  // as in Kafka
    }
    while (!*demand_.over) {
      const bool late = wiring_->now() >= demand_.deadline;
      again_ = false;
      if (late || co_await has_enough()) {
        for (std::size_t i = 0; i < results_.size() && demand_.options.max_records > 0 && demand_.max_bytes > 0; ++i)
          co_await take_from(i);
      }
      for (std::size_t i = 0; i < results_.size(); ++i)
        if (led_[i] && led_[i]->dropped != wire::ErrorCode::none && results_[i].acquired_records.empty())
          results_[i].error_code = led_[i]->dropped;
      const bool hopeless =
          std::ranges::all_of(results_, [](const Acquired& one) { return one.error_code != wire::ErrorCode::none; });
      if (found_ || hopeless || (late && !again_)) break;
      if (!again_) co_await queue_->offers().wait(demand_.deadline);
    }
    co_return std::move(results_);
  }

 private:
  // Returns null if the partition currently takes no part in this fetch.
  SharePartition* queue_at(std::size_t i) {
    if (!led_[i] || led_[i]->dropped != wire::ErrorCode::none || results_[i].error_code != wire::ErrorCode::none ||
        *demand_.over)
      return nullptr;
    std::optional<SharePartition>& queue = led_[i]->queue;
    return queue ? &*queue : nullptr;
  }

  // Returns nullopt if there is nothing to read.
  std::optional<Offset> next_offset(std::size_t i) {
    SharePartition* queue = queue_at(i);
    if (queue == nullptr) return std::nullopt;
    if (queue->next_expiry() <= wiring_->now()) {
      queue->expire(wiring_->now());
      queue_->changed(true);
    }
    const auto ends = wiring_->log->ends(led_[i]->at, led_[i]->epoch);
    if (!ends) {
      results_[i].error_code = wire::ErrorCode::not_leader_or_follower;
      return std::nullopt;
    }
    const std::uint64_t before = queue->version();
    queue->log_starts_at(ends->start);
    if (queue->version() != before) queue_->changed(false);
    const std::optional<Offset> next = queue->next_offset();
    return next && *next < ends->high_watermark ? next : std::nullopt;
  }

  env::Task<replica::FetchResult> read(std::size_t i, Offset from, std::int64_t bytes) {
    const LedPartition& led = *led_[i];
    replica::FetchParams params{.min_bytes = 0,
                                .max_bytes = static_cast<std::int32_t>(bytes),
                                .isolation = queue_->config().read_committed ? replica::Isolation::read_committed
                                                                             : replica::Isolation::read_uncommitted};
    params.partitions.push_back({.at = {led.at.topic, led.key.first, led.at.partition},
                                 .current_leader_epoch = led.epoch,
                                 .fetch_offset = from,
                                 .max_bytes = params.max_bytes});
    std::vector<replica::FetchResult> results = co_await wiring_->partitions->fetch(std::move(params));
    co_return std::move(results.front());
  }

  env::Task<bool> has_enough() {
    std::int64_t missing = demand_.min_bytes;
    if (missing <= 1) co_return true;
    for (std::size_t i = 0; i < results_.size() && missing > 0; ++i) {
      const std::optional<Offset> from = next_offset(i);
      if (from) missing -= std::ssize((co_await read(i, *from, demand_.max_bytes)).records.view);
    }
    co_return missing <= 0;
  }

  // Estimates the bytes that the requested records need, to avoid reading more.
  [[nodiscard]] std::int64_t bytes_to_read(const LedPartition& led) const {
    constexpr std::int64_t kFirst = 1 << 20;
    constexpr std::int64_t kLeast = 16 << 10;
    const std::int64_t probable =
        led.record_bytes == 0 ? kFirst : kLeast + led.record_bytes * demand_.options.max_records / 4 * 5;
    return std::min(probable, demand_.max_bytes);
  }

  env::Task<> take_from(std::size_t i) {
    const std::optional<Offset> from = next_offset(i);
    if (!from) co_return;
    const replica::FetchResult result = co_await read(i, *from, bytes_to_read(*led_[i]));
    SharePartition* queue = queue_at(i);
    if (queue == nullptr) co_return;
    if (result.error == wire::ErrorCode::offset_out_of_range) co_return;  // the log start offset just moved
    const bool deposed =
        result.error == wire::ErrorCode::fenced_leader_epoch || result.error == wire::ErrorCode::unknown_leader_epoch;
    results_[i].error_code = deposed ? wire::ErrorCode::not_leader_or_follower : result.error;
    const Scanned scanned = scan(result);
    if (scanned.batches.empty() || (found_ && std::cmp_greater(scanned.ends.front(), demand_.max_bytes))) co_return;
    led_[i]->record_bytes =
        1 + std::ssize(result.records.view) / (scanned.batches.back().last - scanned.batches.front().first + 1);
    Acquired& acquired = results_[i];
    acquired.acquired_records = queue->acquire(*from, scanned.batches, demand_.options, wiring_->now());
    queue_->changed(false);
    if (acquired.acquired_records.empty()) {
      again_ = again_ || queue->next_offset() != from;  // they were aborted, or another member took them
      co_return;
    }
    found_ = true;
    acquired.records = cut_to(acquired.acquired_records, scanned, result.records);
    demand_.max_bytes -= std::ssize(acquired.records.view);
    for (const wire::AcquiredRecords& range : acquired.acquired_records)
      demand_.options.max_records -= range.last_offset - range.first_offset + 1;
  }

  const Wiring* wiring_;
  Queue* queue_;
  Demand demand_;
  std::vector<Acquired> results_;
  std::vector<LedPtr> led_;
  bool found_ = false;
  bool again_ = false;
};

}  // namespace

env::Task<std::vector<Acquired>> acquire(const Wiring* wiring, Queue* queue, Demand demand) {
  Acquisition acquisition(*wiring, *queue, std::move(demand));
  co_return co_await acquisition.run();
}

}  // namespace ordeal::coord::share
