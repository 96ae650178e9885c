#include "simulator/invariants/transactions.h"

#include <fmt/format.h>

#include <algorithm>

namespace ordeal::sim {

void TransactionInvariants::committed(const TopicPartition& at, const BatchId& batch, Offset known_from) {
  if (batch.producer_id == kNoProducerId) return;
  if (const auto partition = partitions_.find(at); partition != partitions_.end()) {
    Producer& producer = partition->second.producers[batch.producer_id];
    const bool may_have_expired =
        !producer.open && world_.highest_wall_ms() - producer.last_timestamp >= promises_.producer_expiration_ms;
    if (may_have_expired || producer.last_batch < known_from) producer.epoch = -1;
    if (may_have_expired || producer.last_marker < known_from) producer.coordinator_epoch = -1;
  }
  follow(at, batch, false);
}

void TransactionInvariants::restarted(const TopicPartition& at, const std::vector<BatchId>& left, LeaderEpoch lost_in) {
  // Coordinators decide anew what their log has lost, whatever markers they had sent. So do Apache Kafka's.
  if (at.topic == "__transaction_state") {
    outcomes_.clear();
    decisions_lost_in_.insert(lost_in);
    for (auto& [name, partition] : partitions_) {  // they may also have forgotten a transaction that is open
      for (auto& [id, producer] : partition.producers) producer.end_lost = producer.open.has_value();
    }
  }
  if (!partitions_.contains(at)) return;
  partitions_.erase(at);
  for (const BatchId& batch : left)
    if (batch.producer_id != kNoProducerId) follow(at, batch, true);
  // The marker of what is open now may be among the records that are gone. Its coordinator does not send it again.
  if (!partitions_.contains(at)) return;
  for (auto& [id, producer] : partitions_.at(at).producers) producer.end_lost = producer.open.has_value();
}

// Fencing: after a batch of one epoch there is none of an older one, and no transaction outlives its epoch.
void TransactionInvariants::follow(const TopicPartition& at, const BatchId& batch, bool silent) {
  if (!batch.transactional && !partitions_.contains(at)) return;
  Producer& producer = partitions_[at].producers[batch.producer_id];
  const auto told = [&](std::string invariant, const std::string& text) {
    if (!silent && !promises_.unclean)
      breaches_.report(std::move(invariant), fmt::format("{}: producer {}: {}", at.to_string(), batch.producer_id, text));
  };
  if (batch.producer_epoch < producer.epoch)
    told("ProducerFenced",
         fmt::format("{} of epoch {} after epoch {}", batch.to_string(), batch.producer_epoch, producer.epoch));
  producer.epoch = std::max(producer.epoch, batch.producer_epoch);
  producer.last_batch = batch.last_offset;
  producer.last_timestamp = std::max(producer.last_timestamp, batch.max_timestamp);
  if (batch.control) return marker(at, batch, producer, silent);
  if (!batch.transactional) return;
  if (!producer.open || (producer.end_lost && producer.open_epoch != batch.producer_epoch)) {
    if (!producer.open) producer.open = batch.base_offset;
    producer.open_epoch = batch.producer_epoch;
    producer.end_lost = survivors_.contains({at, batch.leader_epoch, batch.base_offset});
  } else if (producer.open_epoch != batch.producer_epoch) {
    told("MarkerMatch", fmt::format("{} of epoch {} while the transaction of epoch {} from offset {} is open",
                                    batch.to_string(), batch.producer_epoch, producer.open_epoch, *producer.open));
  }
}

// MarkerMatch: it ends the transaction that its producer has open, whose epoch is not above its own. Where nothing
// is open it ends nothing: a partition may have been added, and not written to. Coordinators follow one another.
void TransactionInvariants::marker(const TopicPartition& at, const BatchId& batch, Producer& producer, bool silent) {
  if (!silent && !promises_.unclean && batch.coordinator_epoch < producer.coordinator_epoch)
    breaches_.report("CoordinatorEpoch",
                     fmt::format(
                         "{}: producer {}: a marker with coordinator epoch {} follows one with coordinator epoch {}",
                         at.to_string(),
                                 batch.producer_id, batch.coordinator_epoch, producer.coordinator_epoch));
  producer.coordinator_epoch = std::max(producer.coordinator_epoch, batch.coordinator_epoch);
  producer.last_marker = batch.last_offset;
  // Under the epoch of the data, which the marker of the transaction before had as well.
  const bool by_leader = producer.open && producer.open_epoch == batch.producer_epoch && !batch.commit &&
                         recovering_.contains({at, batch.leader_epoch});
  producer.open.reset();
  if (!silent && !by_leader) one_outcome(at, batch);
}

// TxnAtomic: in version 2 each transaction ends under an epoch of its own, so all markers of that epoch agree.
void TransactionInvariants::one_outcome(const TopicPartition& at, const BatchId& marker) {
  if (promises_.transaction_version < 2 || promises_.unclean) return;
  const auto [known, first] = outcomes_.emplace(std::pair(marker.producer_id, marker.producer_epoch),
                                                Outcome{marker.commit, at, marker.coordinator_epoch});
  if (first || known->second.commit == marker.commit) return;
  // The marker of a lost decision may pass the high watermark only after the loss.
  const auto [earlier, later] = std::minmax(known->second.coordinator_epoch, marker.coordinator_epoch);
  if (earlier < later && decisions_lost_in_.contains(earlier)) return;
  breaches_.report("OneOutcome", fmt::format("producer {} epoch {}: {} in {}, {} in {}", marker.producer_id,
                                             marker.producer_epoch, known->second.commit ? "committed" : "aborted",
                                             known->second.at.to_string(), marker.commit ? "committed" : "aborted",
                                             at.to_string()));
}

// The last stable offset lies at or below the HW and the first open transaction, and only rises within an epoch.
void TransactionInvariants::stable(const TopicPartition& at, NodeId node, LeaderEpoch epoch, Offset last_stable,
                                   Offset high_watermark, Offset log_start) {
  Partition& partition = partitions_.at(at);
  if (last_stable > high_watermark)
    breaches_.report("StableWithinCommitted", fmt::format(
        "{}: node {} has last stable offset {} above its high watermark {}",
                                                          at.to_string(), node, last_stable, high_watermark));
  for (const auto& [id, producer] : partition.producers) {
    if (!producer.open || *producer.open >= last_stable || promises_.unclean) continue;
    if (*producer.open < log_start) continue;  // a replica that copied the log from there knows only the later batches
    breaches_.report("StableBelowOpen",
                     fmt::format("{}: node {} has last stable offset {}, but producer {} has a transaction open since offset {}",
                                 at.to_string(), node, last_stable, id, *producer.open));
  }
  const auto [known, first] = partition.stable.emplace(std::pair(node, epoch), last_stable);
  if (!first && last_stable < known->second)
    breaches_.report("MonotonicStable", fmt::format("{}: node {} in epoch {} lowered the last stable offset from {} to {}",
                                                    at.to_string(), node, epoch, known->second, last_stable));
  known->second = std::max(known->second, last_stable);
}

}  // namespace ordeal::sim
