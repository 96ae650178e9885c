// An allowance is a recorded cause, together with the bounds of the anomalies that it can explain.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>

#include "broker/base/types.h"

namespace ordeal::checker {

enum class Effect : std::uint8_t {
  deletion,  // the records were meant to go, so nothing is counted against a property
  stale,     // a response was out of date, but no data was harmed
  loss,      // a log lost records, which stronger settings or milder faults would prevent
  protocol,  // the protocol cannot prevent it
  client,    // the client library did it
};

struct AllowanceKind {
  const char* name = "";
  Effect effect = Effect::protocol;
  const char* explains = "";
  const char* evidence = "";
  const char* bounds = "";
};

// NOLINTBEGIN(readability-identifier-naming): constexpr where they are defined
extern const AllowanceKind kRetention, kDeleteRecords, kCompaction, kUncleanElection, kPowerLoss, kDiskCorruption,
    kUnreplicatedWrite, kDeposedLeader, kDeposedCoordinator, kReissuedGeneration, kClientResend, kAbandonedBatch,
    kProducerExpiry, kLateEndTxn, kLateWrite, kLateOffsetCommit, kLostDeliveries, kLoweredLimit, kEndedLock,
    kDelayedRelease, kExpiredGroup, kEarlyEndTxn;
// NOLINTEND(readability-identifier-naming)

inline constexpr std::array kAllowanceKinds{
    &kRetention,        &kDeleteRecords,     &kCompaction,     &kUncleanElection,    &kPowerLoss,
    &kDiskCorruption,   &kUnreplicatedWrite, &kDeposedLeader,  &kDeposedCoordinator, &kReissuedGeneration,
    &kClientResend,     &kAbandonedBatch,    &kProducerExpiry, &kLateEndTxn,         &kLateWrite,
    &kLateOffsetCommit, &kLostDeliveries,    &kLoweredLimit,   &kEndedLock,          &kDelayedRelease,
    &kExpiredGroup,     &kEarlyEndTxn};

// The defaults mean that there is no such bound. All ranges are inclusive.
struct Allowance {
  const AllowanceKind* kind = nullptr;
  std::string cause;
  bool observed =
      true;  // if false, the run lacks the evidence for or against the cause, and its anomalies are undecided
  TopicPartition where;  // an empty topic if the cause belongs to no partition
  std::string producer;
  std::int64_t from_offset = 0, to_offset = INT64_MAX;
  std::uint64_t from_ns = 0, to_ns = UINT64_MAX;
  std::uint64_t limit = 0;                         // how many transactions it can affect
  std::map<std::string, std::uint64_t> anomalies;  // how many it has matched, per property

  [[nodiscard]] bool covers(std::int64_t offset) const { return from_offset <= offset && offset <= to_offset; }
  [[nodiscard]] bool overlaps(std::uint64_t from, std::uint64_t to) const { return from_ns <= to && from <= to_ns; }
};

std::string bounds_text(const Allowance& allowance, std::uint64_t t0_ns);
std::string allowance_table();  // all kinds, as Markdown

}  // namespace ordeal::checker
