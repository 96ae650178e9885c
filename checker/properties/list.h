// What describes a property, and the list of all that a trial is judged by.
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

// A part of the guarantee table.
struct Area {
  std::string_view title;
  std::string_view says;
};

struct PropertyKind {
  const char* name = "";
  const char* title = "";
  const char* says = "";    // what it means for those who use the cluster, in one sentence
  const char* broken = "";  // the headline of a violation
  const Area* area = nullptr;
  // What a history must have for it to be judged at all; null: plain records do. With a need it spans partitions, and
  // is not checked unless its check counts what it looked() at.
  bool Journal::* needs = nullptr;
  const char* rules = "always";  // when it is promised: a list in promises.json

  // Properties may share a check, which runs once. Without either, reading the history finds it (evidence/scan.cpp).
  void (*check_partition)(Scope&, std::uint16_t object) = nullptr;  // first, on several threads
  void (*check)(Scope&) = nullptr;

  // The second opinion: whether these few operations alone break it, by its definition.
  bool (*breaks)(const Ops&) = nullptr;
  bool (*breaks_if_stale)(const Ops&) = nullptr;                      // in its place for Cause::stale_answer
  bool (*without_witness)(const Finding&, const Journal&) = nullptr;  // proved by batches, or by what nobody did
  void (*tell)(Story&, const Finding&) = nullptr;

  // Why this run could not have shown a violation; empty if it could. Called after the checks. With a reason, a
  // property that was not violated is reported as not checked.
  std::string (*unchecked)(const Scope&) = nullptr;
  // It is not the purpose of any workload, so a run may pass without checking it unless the promise set names it.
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
    kDeliveryOrder;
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
                                        &kDeliveryOrder};

inline Prop find_property(std::string_view name) {
  for (const Prop prop : kProperties)
    if (prop->name == name) return prop;
  return nullptr;
}

}  // namespace ordeal::checker
