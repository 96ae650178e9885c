// The logs of partitions that this node leads, for whoever writes them on the node itself: the coordinators.
//
// Everything is asked for in one leader epoch, the one in which the caller took the partition over: as soon as this
// node leads it in another epoch, or not at all, every call answers NOT_LEADER_OR_FOLLOWER. So nothing is ever written
// on behalf of a leadership that is over.
//
// A log may be held for a while by a blocking job; then nothing may be appended to it: busy() tells,
// when_free() waits.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>

#include "broker/base/bytes.h"
#include "broker/base/types.h"
#include "broker/env/sync.h"
#include "broker/env/task.h"
#include "broker/log/verification.h"
#include "broker/replica/purges.h"
#include "broker/wire/error_codes.h"

namespace ordeal::replica {

class LocalLog {
 public:
  struct Ends {
    Offset start = 0;
    Offset high_watermark = 0;
    Offset end = 0;
    Purges purges = {};
  };
  struct Appended {
    Offset base = kNoOffset;
    Offset end = kNoOffset;  // the offset after the last record
  };

  virtual ~LocalLog() = default;

  // The epoch in which this node leads the partition now; nullopt: it does not.
  virtual std::optional<LeaderEpoch> leading(const TopicPartition& at) const = 0;
  // True: nothing can be appended or read just now, whoever leads. False too if there is no replica here.
  virtual bool busy(const TopicPartition& at) const = 0;
  virtual env::Task<> when_free(TopicPartition at) = 0;

  // NOT_LEADER_OR_FOLLOWER, or what an acks=all append would be refused with before anything is written
  // (NOT_ENOUGH_REPLICAS); none: an append would be taken.
  virtual wire::ErrorCode check_append(const TopicPartition& at, LeaderEpoch epoch) const = 0;
  // Appends one record batch (with its header; offsets and epoch are assigned here) at once, without suspending, and
  // checks as for acks=all. On an error nothing was appended. Not while busy().
  virtual std::expected<Appended, wire::ErrorCode> append(const TopicPartition& at, LeaderEpoch epoch, ByteView batch,
                                                          const log::AppendProof& proof = {}) = 0;
  // Waits until everything below `end` is committed (the high watermark has passed it). REQUEST_TIMED_OUT: not yet;
  // NOT_LEADER_OR_FOLLOWER: leadership in `epoch` is over, and whether it ever will be is not known here.
  virtual env::Task<wire::ErrorCode> committed(TopicPartition at, LeaderEpoch epoch, Offset end, Instant deadline) = 0;

  // nullopt: not led in this epoch.
  virtual std::optional<Ends> ends(const TopicPartition& at, LeaderEpoch epoch) const = 0;
  // Whole batches from `from` on, up to the log's end, committed or not; about max_bytes, at least one batch, empty at
  // the end. The first batch may begin before `from`.
  virtual env::Task<std::expected<Slice, wire::ErrorCode>> read(TopicPartition at, LeaderEpoch epoch, Offset from,
                                                                std::size_t max_bytes) = 0;

  // `moved` is notified whenever the high watermark or the role of the replica changes, until unwatch().
  virtual std::uint64_t watch(const TopicPartition& at, std::shared_ptr<env::Signal> moved) = 0;
  virtual void unwatch(const TopicPartition& at, std::uint64_t watch) = 0;

  // ---- Copies: any replica on this node, whoever leads. nullopt, kNoEpoch: there is none.
  virtual std::optional<Ends> copy_ends(const TopicPartition& at) const = 0;
  virtual LeaderEpoch copy_epoch_of(const TopicPartition& at, Offset offset) const = 0;
  // As read(), but below `limit` only.
  virtual env::Task<std::expected<Slice, wire::ErrorCode>> read_copy(TopicPartition at, Offset from, Offset limit,
                                                                     std::size_t max_bytes) = 0;
};

}  // namespace ordeal::replica
