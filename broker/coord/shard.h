// What both coordinators (groups, transactions) are made of: a decider for each partition of their internal topic.
//
// A shard's durable state is what replay() makes of the records of its partition, in offset order, and nothing else. A
// request is decided by looking at that state and returning Effects; the runtime (runtime.h) performs them in one
// order:
//
//   1. replay the batch into the shard, at once, so that the next request sees it;
//   2. append it to the partition, only as leader in the epoch in which the shard was loaded;
//   3. wait until the high watermark has passed it;
//   4. hand out the replies and the actions.
//
// If the log refuses the batch, nothing of it was replayed: whom the Effects would have answered is told so, the shard is
// told too (refused()), and everybody else is served on. If leadership ends before 3 the shard is dropped, and every open
// request ends with a retriable error: what was shown to a client is committed, what was not may be either. A shard has
// no clock, no I/O, no randomness; what it needs of them comes in as arguments.
#pragma once

#include <any>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/result.h"
#include "broker/base/types.h"

namespace ordeal::coord {

// A record of an internal topic, in Kafka's bytes: a key with its version in front; no value is a tombstone.
struct Record {
  Bytes key;
  std::optional<Bytes> value;
};

// Appended as one record batch, all or nothing. With a producer id it is a transactional batch (TxnOffsetCommit): it
// counts only once that producer's marker follows.
struct Batch {
  std::vector<Record> records;
  ProducerId producer_id = kNoProducerId;
  ProducerEpoch producer_epoch = -1;
  std::uint64_t guard = 0;  // of the log, when the transaction had to be verified (log/verification.h)
  bool empty() const { return records.empty(); }
};

// Names a request that waits for its reply. Unique for the life of a runtime; never 0.
using Token = std::uint64_t;

struct Reply {
  Token to = 0;
  std::any body;  // the API's response struct (wire/messages)
};

struct Effects {
  Batch batch;
  std::vector<Reply> replies;     // once the batch, or without one all that was appended before, is committed
  std::vector<std::any> actions;  // handed to the runtime's owner at the same moment (markers to be sent, for example)
};

// Time as a shard sees it. Deadlines go by `now`, what is written into records by `wall`.
struct Now {
  Instant now{};
  WallMs wall = 0;
};

// Where a replayed record stands.
struct At {
  Offset offset = kNoOffset;
  WallMs timestamp = kNoTimestamp;         // of the record
  ProducerId producer_id = kNoProducerId;  // of a transactional batch, else none
  ProducerEpoch producer_epoch = -1;
};

// The state of one key of the log, as the view on disk keeps it (view.h): the records that make it again in a fresh
// shard, replayed in this order. None: nothing is left of the key. Of `at` no offset and no timestamp is kept.
struct KeyState {
  struct Kept {
    std::optional<Bytes> value;
    At at;
  };
  Bytes key;
  std::vector<Kept> records;
};

// A commit or abort marker in the partition.
struct Marker {
  ProducerId producer_id = kNoProducerId;
  ProducerEpoch producer_epoch = -1;
  bool commit = false;
};

class Shard {
 public:
  virtual ~Shard() = default;

  // Records of types that this version does not know are passed over (a newer broker wrote them); damaged ones are
  // Errc::corrupt, and the shard is not served.
  virtual Status replay(const Record& record, const At& at) = 0;
  virtual void replay_marker(const Marker& marker, Offset offset) = 0;
  // The whole log was replayed: timers begin now, and actions that a predecessor may not have finished are due again.
  virtual Effects on_loaded(const Now& now) = 0;
  // The earliest moment at which on_timer() has something to do; nullopt: none.
  virtual std::optional<Instant> next_timer() const = 0;
  virtual Effects on_timer(const Now& now) = 0;
  // The log did not take this batch, which the shard decided on just now; `too_large`: it never will. Whoever was to be
  // answered with it knows. What is kept beside the log has to make sense without it, and what no client asks for again
  // has to come due again. May answer others, but writes nothing.
  virtual Effects refused(const Batch& batch, bool too_large, const Now& now) = 0;
  // What replay has made of the records, a line for each thing, in a fixed order: shards that have replayed the same log
  // have the same lines, whatever else they know.
  virtual std::vector<std::string> durable() const = 0;

  // From now on it is noted which keys' state replay changes: once everything that the view has was replayed.
  void follow_changes() { following_ = true; }
  bool follows_changes() const { return following_; }
  std::size_t changes() const { return changed_.size(); }
  // The state of keys that have changed since they were last taken; at most `max` of them.
  std::vector<KeyState> take_changes(std::size_t max);

 protected:
  // Called by replay() and replay_marker() if follows_changes(), with keys that state_of() knows.
  void changed(Bytes key) { changed_.insert(std::move(key)); }
  virtual std::vector<KeyState::Kept> state_of(ByteView key) const = 0;

 private:
  bool following_ = false;
  std::set<Bytes> changed_;
};

}  // namespace ordeal::coord
