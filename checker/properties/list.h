// The description of a property, and the list of all properties that a trial is checked for.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace ordeal::checker {

struct Finding;
struct Journal;
struct Operation;
struct Scope;
class Story;
using Ops = std::vector<Operation>;

// A section of the guarantee table.
struct Area {
  std::string_view title;
  std::string_view says;
};

struct PropertyKind {
  const char* name = "";
  const char* title = "";
  const char* says = "";    // what the property means for users of the cluster
  const char* broken = "";  // the headline of a violation
  const Area* area = nullptr;
  // The kind of operations that a history needs for the property to apply; null if plain records suffice. A property
  // with such a need spans partitions, and is reported as not checked unless its check calls looked().
  bool Journal::* needs = nullptr;
  const char* rules = "always";  // when it is guaranteed: the name of a rule list in promises.json

  // Properties may share a check, which runs once. With neither function, evidence/scan.cpp finds the violations.
  void (*check_partition)(Scope&, std::uint16_t object) = nullptr;  // runs first, on several threads
  void (*check)(Scope&) = nullptr;

  // The cross-check: whether these few operations alone violate the property, by its definition.
  bool (*breaks)(const Ops&) = nullptr;
  bool (*breaks_if_stale)(const Ops&) = nullptr;                      // replaces `breaks` for Symptom::outdated
  bool (*without_witness)(const Finding&, const Journal&) = nullptr;  // batches or a missing operation prove it
  void (*explain)(Story&, const Finding&) = nullptr;

  // Why this run could not have shown a violation; empty if it could. Called after the checks. With a reason, a
  // property that was not violated is reported as not checked.
  std::string (*unchecked)(const Scope&) = nullptr;
  // No workload exists to test it, so a run may pass without checking it unless the guarantee set names it.
  bool secondary = false;
};
using Prop = const PropertyKind*;

// NOLINTBEGIN(readability-identifier-naming): constexpr where they are defined
extern const PropertyKind kLostWrite, kUnseen, kVanishedRead, kInconsistentOffsets, kDuplicate, kAbortedRead,
    kPhantomValue, kWrongPartition, kCorruptValue, kReadBeforeWrite, kNonmonotonicSend, kIntNonmonotonicSend,
    kRealTimeOrder, kEndOffsetRegression, kPollSkip, kIntPollSkip, kNonmonotonicPoll, kIntNonmonotonicPoll,
    kLogEpochOrder, kBrokenSequence, kAbortedTransactionRead, kIntermediateRead, kLostCommit, kTornTransaction,
    kFusedTransactions, kHangingTransaction, kZombieWrite, kDoubleOwnership, kFencedCommit, kCommittedOffsetRegression,
    kInputSkipped, kInputProcessedTwice, kOutputWithoutCommit, kCommitWithoutOutput, kUnsafeMove, kDoubleLock,
    kDeliveredAfterAck, kDeliveryLimit, kDeliveryCountRegression, kForgottenRecord, kLockNotReturned, kRedelivery,
    kDeliveryOrder, kStarvedPartition;
// NOLINTEND(readability-identifier-naming)

// In the order of verdict.json.
inline constexpr std::array kProperties{&kLostWrite,
                                        &kUnseen,
                                        &kVanishedRead,
                                        &kInconsistentOffsets,
                                        &kDuplicate,
                                        &kAbortedRead,
                                        &kPhantomValue,
                                        &kWrongPartition,
                                        &kCorruptValue,
                                        &kReadBeforeWrite,
                                        &kNonmonotonicSend,
                                        &kIntNonmonotonicSend,
                                        &kRealTimeOrder,
                                        &kEndOffsetRegression,
                                        &kPollSkip,
                                        &kIntPollSkip,
                                        &kNonmonotonicPoll,
                                        &kIntNonmonotonicPoll,
                                        &kLogEpochOrder,
                                        &kBrokenSequence,
                                        &kAbortedTransactionRead,
                                        &kIntermediateRead,
                                        &kLostCommit,
                                        &kTornTransaction,
                                        &kFusedTransactions,
                                        &kHangingTransaction,
                                        &kZombieWrite,
                                        &kDoubleOwnership,
                                        &kFencedCommit,
                                        &kCommittedOffsetRegression,
                                        &kInputSkipped,
                                        &kInputProcessedTwice,
                                        &kOutputWithoutCommit,
                                        &kCommitWithoutOutput,
                                        &kUnsafeMove,
                                        &kDoubleLock,
                                        &kDeliveredAfterAck,
                                        &kDeliveryLimit,
                                        &kDeliveryCountRegression,
                                        &kForgottenRecord,
                                        &kLockNotReturned,
                                        &kRedelivery,
                                        &kDeliveryOrder,
                                        &kStarvedPartition};

inline Prop find_property(std::string_view name) {
  for (const Prop prop : kProperties)
    if (prop->name == name) return prop;
  return nullptr;
}

}  // namespace ordeal::checker
