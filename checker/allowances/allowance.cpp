#include "checker/allowances/allowance.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "checker/properties/words.h"

namespace ordeal::checker {

constexpr AllowanceKind kRetention{
    "retention", Effect::deletion, "Missing or skipped records below the log start offset",
    "The lowest `retention.ms` and `retention.bytes` of the run; in a simulation, the brokers' traces",
    "Records that are old enough, or have enough bytes after them"};
constexpr AllowanceKind kDeleteRecords{
    "delete-records", Effect::deletion, "Missing or skipped records below the log start offset",
    "A `records.delete` fault",
    "Records sent before it ended, and polls after it began; once confirmed, only the requested partition and offsets"};
constexpr AllowanceKind kCompaction{
    "compaction", Effect::deletion, "Missing or skipped records",
    "A later record with the same key in the final read, or a transaction without an acknowledged commit",
    "That record"};
constexpr AllowanceKind kUncleanElection{
    "unclean-election", Effect::loss, "Lost records and their consequences",
    "A leader from outside the ISR, with unclean elections enabled",
    "Operations begun before the old leader stepped down; no write below one that survived"};
constexpr AllowanceKind kPowerLoss{"power-loss", Effect::loss, "Lost records and their consequences",
                                   "Every in-sync replica lost power, without fsync",
                                   "Operations begun before the power returned"};
constexpr AllowanceKind kDiskCorruption{
    "disk-corruption", Effect::loss, "Lost records and their consequences",
    "The disk of every in-sync replica was corrupted or wiped at the same time; with `acks=1`, any disk",
    "Operations begun before a wiped or rolled-back replica rejoined the ISR; other corruption can be detected at any "
    "time"};
constexpr AllowanceKind kUnreplicatedWrite{
    "unreplicated-write", Effect::loss, "Lost writes with `acks=1`",
    "A new leader epoch; with fsync, a different leader",
    "Writes sent before the old leader stepped down; none below one that survived"};
constexpr AllowanceKind kDeposedLeader{
    "deposed-leader", Effect::stale, "A low end offset, the rejection of a stored batch, a repeated share delivery",
    "A leader change", "Requests before the old leader stepped down, about what it cannot have known"};
constexpr AllowanceKind kDeposedCoordinator{
    "deposed-coordinator", Effect::stale, "An old committed offset",
    "A leader change in the group's partition of `__consumer_offsets`",
    "10 s after the change, or under faults until 1 s after the old leader stepped down; not the final fetch"};
constexpr AllowanceKind kReissuedGeneration{
    "reissued-generation", Effect::stale,
    "Two owners in one generation of a classic group, or a commit in an older one",
    "A new leader epoch in the group's partition of `__consumer_offsets` from 1 s before the first commit to the "
    "second",
    "The first commit preceded every assignment of its generation, which was therefore not yet replicated"};
constexpr AllowanceKind kClientResend{
    "client-resend", Effect::client, "Duplicates with another producer epoch or sequence",
    "A failed send of that client, or a recorded epoch bump that no wrong rejection caused. A broker may reject the "
    "retry of a stored batch as out of order once five later ones of that producer epoch follow it",
    "Records that were in flight then"};
constexpr AllowanceKind kAbandonedBatch{
    "abandoned-batch", Effect::client, "A lost or rejected write",
    "The client gave up a stored record, and then resent only the rest of its batch, or reused its sequence number: "
    "its next stored batch of that epoch leaves no other number for the lost write",
    "The offsets of that batch; for a lost write, at most four batches in between, all given up too"};
constexpr AllowanceKind kProducerExpiry{
    "producer-expiry", Effect::protocol, "Duplicates, reordered writes, broken sequences",
    "A pause of the producer as long as `producer.id.expiration.ms`, or a clock fault if that is below an hour",
    "That producer's records around the pause"};
constexpr AllowanceKind kLateEndTxn{
    "late-end-txn", Effect::protocol, "A transaction that ended early (KAFKA-17754)",
    "With transaction version 1, an EndTxn that was held or timed out during a fault that delays requests",
    "Two transactions of that producer per attempt, while the request can be in flight; a late commit aborts nothing"};
constexpr AllowanceKind kLateWrite{
    "late-write", Effect::protocol, "A record or offset in the wrong transaction (KAFKA-17754)",
    "With transaction version 1, a request without a response during a fault, and a later transaction of that producer",
    "That record or offset"};
constexpr AllowanceKind kLateOffsetCommit{
    "late-offset-commit", Effect::protocol, "A committed offset that moved back",
    "A commit without a response, or one that was retried while a fault held requests", "Exactly that offset"};
constexpr AllowanceKind kLostDeliveries{
    "lost-deliveries", Effect::protocol, "A record that a share group never settled",
    "Enough lost fetch responses to reach the delivery limit", "Responses before a later record overtook it"};
constexpr AllowanceKind kLoweredLimit{"lowered-limit", Effect::protocol, "A delivery above the lowered limit",
                                      "A confirmed change of the limit",
                                      "Records that were waiting when it took effect"};
constexpr AllowanceKind kEndedLock{
    "ended-lock", Effect::stale,
    "Overlapping locks, a repeated delivery count, or a prefetched delivery of a record that has since been settled",
    "A new leader epoch, a clock drift, or a confirmation after the earliest expiry of the lock; with a client that "
    "hides its sessions, or without traces, any fault",
    "From the first fetch to the last acknowledgement; a fault counts until 5 s after its heal"};
constexpr AllowanceKind kDelayedRelease{
    "delayed-release", Effect::stale, "A record that was skipped after its lock had expired, and delivered later",
    "A fault or a new leader epoch, either of which can delay the write of the share state",
    "A fault between the delivery and the skipping fetch, or a new epoch before the next delivery"};
constexpr AllowanceKind kExpiredGroup{"expired-group", Effect::stale,
                                      "Two owners in one generation, or a commit in an older one",
                                      "None: the deletion of an empty group is not recorded, so the result is UNKNOWN",
                                      "One of the two commits ended before the group's first committed offset"};
constexpr AllowanceKind kEarlyEndTxn{
    "early-end-txn", Effect::client, "A torn or lost transaction, or two that were merged",
    "The Java client reported a commit or an abort before the outcome of one of that transaction's records",
    "That record"};

std::string bounds_text(const Allowance& allowance, std::uint64_t t0_ns) {
  std::vector<std::string> parts;
  const auto offset = [](std::int64_t number) { return grouped(static_cast<std::uint64_t>(number)); };
  if (!allowance.where.topic.empty()) parts.push_back(allowance.where.to_string());
  if (!allowance.producer.empty()) parts.push_back(allowance.producer);
  if (allowance.to_offset != INT64_MAX)
    parts.push_back(fmt::format("offsets {} to {}", offset(allowance.from_offset), offset(allowance.to_offset)));
  else if (allowance.from_offset > 0)
    parts.push_back("offsets from " + offset(allowance.from_offset));
  if (allowance.from_ns > t0_ns) parts.push_back("from " + clock_text(allowance.from_ns, t0_ns));
  if (allowance.to_ns != UINT64_MAX) parts.push_back("until " + clock_text(std::max(allowance.to_ns, t0_ns), t0_ns));
  if (allowance.limit > 0) parts.push_back(fmt::format("at most {} transactions", allowance.limit));
  return fmt::format("{}", fmt::join(parts, ", "));
}

std::string allowance_table() {
  std::string table = "| Kind | Explains | Evidence | Bounds |\n|---|---|---|---|\n";
  for (const AllowanceKind* kind : kAllowanceKinds)
    table += fmt::format("| {} | {} | {} | {} |\n", kind->name, kind->explains, kind->evidence, kind->bounds);
  return table;
}

}  // namespace ordeal::checker
