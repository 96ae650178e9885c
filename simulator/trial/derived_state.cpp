#include "simulator/trial/derived_state.h"

#include <fmt/format.h>

#include <algorithm>

namespace ordeal::sim {
namespace {

struct ProducerOnDisk {
  ProducerEpoch epoch = -1;
  Offset last_offset = kNoOffset;  // of its data in that epoch
  Offset open_since = kNoOffset;
  bool has_marker = false;  // without one, its transaction may have begun in a deleted segment
};

struct LogOnDisk {
  std::map<ProducerId, ProducerOnDisk> producers;
  std::map<Offset, Offset> aborted;  // the first offset of each transaction, by that of its marker
  std::set<Offset> abort_markers;
  bool has_gaps = false;
};

LogOnDisk scan(const ReplicaModel& disk) {
  LogOnDisk found;
  for (std::size_t i = 0; i < disk.size(); ++i) {
    const BatchId& batch = disk.batch(i);
    found.has_gaps |= i > 0 && batch.base_offset != disk.batch(i - 1).last_offset + 1;
    if (batch.producer_id == kNoProducerId) continue;
    ProducerOnDisk& producer = found.producers[batch.producer_id];
    if (std::exchange(producer.epoch, batch.producer_epoch) != batch.producer_epoch) producer.last_offset = kNoOffset;
    if (!batch.control) {
      producer.last_offset = batch.last_offset;
      if (batch.transactional && producer.open_since == kNoOffset) producer.open_since = batch.base_offset;
      continue;
    }
    producer.has_marker = true;
    const Offset first = std::exchange(producer.open_since, kNoOffset);
    if (batch.commit) continue;
    found.abort_markers.insert(batch.last_offset);
    if (first != kNoOffset) found.aborted[batch.last_offset] = first;
  }
  return found;
}

std::optional<std::string> epochs_difference(const ReplicaModel& disk, const log::PartitionLog& log) {
  if (!log.epochs().empty() && log.epochs().entries().back().start > log.log_end())
    return fmt::format("has epoch {} begin after the end of its log", log.latest_epoch());
  for (std::size_t i = disk.find(log.log_start()); i < disk.size(); ++i)
    if (const BatchId& batch = disk.batch(i); log.epochs().epoch_of(batch.last_offset) != batch.leader_epoch)
      return fmt::format("has the batch {} in epoch {}", batch.to_string(), log.epochs().epoch_of(batch.last_offset));
  return std::nullopt;
}

// Even compaction keeps the last batch of each producer, and its open transaction. It does remove the last batch of an
// expired producer, which a restart can then restore from an older snapshot. A truncation does that too, if it removes
// the later batches that let compaction remove this one.
std::optional<std::string> unfounded_producer(const LogOnDisk& disk, const ReplicaModel& batches,
                                              const log::PartitionLog& log, bool may_expire) {
  const Offset disk_start = batches.start();
  for (const auto& [id, entry] : log.producers().entries()) {
    const ProducerOnDisk found = disk.producers.contains(id) ? disk.producers.at(id) : ProducerOnDisk{};
    const Offset last = entry.batches.empty() ? kNoOffset : entry.batches.back().last_offset;
    const bool is_in_gap = last < batches.end() && batches.batch(batches.find(last)).base_offset > last;
    const bool may_be_removed = (may_expire || batches.appended_above(id, last)) && log.config().compacted &&
                                is_in_gap && found.last_offset < last;
    if ((last >= disk_start && last != found.last_offset && !may_be_removed) ||
        (entry.txn_first_offset >= disk_start && found.open_since == kNoOffset))
      return fmt::format("has a batch of producer {} at offset {} or its transaction at {}, which the log lacks", id,
                         last, entry.txn_first_offset);
    if (entry.txn_first_offset != kNoOffset &&
        log.last_stable(log.log_end()) > std::max(entry.txn_first_offset, log.log_start()))
      return fmt::format("has its last stable offset beyond the open transaction at {}", entry.txn_first_offset);
  }
  return std::nullopt;
}

std::optional<std::string> producers_difference(const LogOnDisk& disk, Offset disk_start, const log::PartitionLog& log,
                                                bool may_expire) {
  for (const auto& [id, expected] : disk.producers) {
    const log::ProducerEntry* entry = log.producers().find(id);
    if (entry == nullptr && may_expire && expected.open_since == kNoOffset) continue;
    if (entry == nullptr) return fmt::format("has forgotten producer {}", id);
    const bool began_earlier =
        !expected.has_marker && entry->txn_first_offset != kNoOffset && entry->txn_first_offset < disk_start;
    if (entry->epoch != expected.epoch || (entry->txn_first_offset != expected.open_since && !began_earlier))
      return fmt::format(
          "has producer {} in epoch {} with a transaction open at {}, but its batches show epoch {} and {}", id,
          entry->epoch, entry->txn_first_offset, expected.epoch, expected.open_since);
  }
  return std::nullopt;
}

std::optional<std::string> aborted_difference(const LogOnDisk& disk, const log::PartitionLog& log) {
  const Offset stable = log.last_stable(log.log_end());
  if (stable <= log.log_start()) return std::nullopt;
  for (const log::AbortedTxn& indexed : log.aborted_between(log.log_start(), stable))
    if (!disk.abort_markers.contains(indexed.last))
      return fmt::format("has an aborted transaction that ends at offset {}, where there is no abort marker",
                         indexed.last);
  for (const auto& [marker, first] : disk.aborted) {
    const Offset from = std::max(first, log.log_start());
    if (from < std::min(marker, stable) &&
        std::ranges::count(log.aborted_between(from, from + 1), marker, &log::AbortedTxn::last) == 0)
      return fmt::format("does not report the transaction from offset {} to {} as aborted", first, marker);
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::string> derived_state_difference(const ReplicaModel& disk, const log::PartitionLog& log,
                                                    bool may_expire) {
  if (disk.empty() || disk.end() != log.log_end()) return std::nullopt;  // a write is under way
  if (auto difference = epochs_difference(disk, log)) return difference;
  const LogOnDisk found = scan(disk);
  if (auto difference = unfounded_producer(found, disk, log, may_expire)) return difference;
  if (found.has_gaps || log.config().compacted) return std::nullopt;  // the state outlives the batches
  if (auto difference = producers_difference(found, disk.start(), log, may_expire)) return difference;
  return aborted_difference(found, log);
}

}  // namespace ordeal::sim
