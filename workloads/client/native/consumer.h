// The native consumer: assigned partitions, fetched raw from their leaders or the replica that those name, with leader epochs on every request and
// truncation detection (KIP-320). It hands out whole batches as they lie in the log, control batches included: what the
// auditor needs. unpack() below turns them into records.
//
// It fetches ahead of its user. When it learns that the log was cut, it drops what it holds of that partition and goes
// back to what was handed out, or to the cut, as Kafka's clients do. Whatever it reads after a move of the position is
// handed out by a later poll() than the one that tells of the move.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/env/sync.h"
#include "broker/wire/messages/fetch.h"
#include "broker/wire/record_batch.h"
#include "workloads/client/native/cluster.h"

namespace ordeal::client {

struct ConsumerOptions {
  bool read_committed = true;
  Duration max_wait = 200ms;
  std::int32_t min_bytes = 1;
  std::int32_t max_bytes = 8 << 20;
  std::int32_t partition_max_bytes = 1 << 20;
  std::size_t buffered_chunks_max = 64;  // fetching pauses while this many wait to be polled
  Duration retry_backoff = 50ms;
  std::string rack;          // KIP-392; empty: none
  Duration nearby_for = 5s;  // then the leader is asked again which replica to read from
  bool check_crcs = true;  // a damaged batch is not handed out but asked for again; false: what lies there is evidence
};

struct Fetched {
  TopicPartition tp;
  Slice batches;    // whole RecordBatches; the first may begin below `from`
  Offset from = 0;  // the position asked for
  Offset next = 0;  // the position after these batches
  Offset high_watermark = 0;
  LeaderEpoch epoch_before = kNoEpoch;                 // of what was read before `from`
  LeaderEpoch last_epoch = kNoEpoch;                   // of the last batch
  std::vector<std::pair<ProducerId, Offset>> aborted;  // read_committed: (producer id, first offset)
};

struct ConsumerEvent {
  enum class Kind {
    truncated,     // records below the position were cut away by a leader change: the position went back to `offset`
    out_of_range,  // the log does not have the position any more, or is another topic's: it went to `offset`, its start
    error,         // `text` says what; fetching goes on
  } kind;
  TopicPartition tp;
  Offset position = 0;  // before
  Offset offset = 0;    // after
  std::string text;
};

struct Polled {
  std::vector<Fetched> chunks;
  std::vector<ConsumerEvent> events;
};

class NativeConsumer {
 public:
  NativeConsumer(NativeCluster& cluster, ConsumerOptions options);
  ~NativeConsumer();

  // Adds, or moves an assigned one. `last_epoch`: of the record before `from`, if known; the position is then checked
  // against the leader before anything is read (KIP-320).
  void assign(const TopicPartition& tp, Offset from, LeaderEpoch last_epoch = kNoEpoch);
  void unassign(const TopicPartition& tp);
  Offset position(const TopicPartition& tp) const;
  // What arrived since the last poll; waits until the deadline for something to arrive. Empty chunks (a fetch that
  // found nothing) are handed out too when `tell_empty`, since they carry fresh high watermarks.
  env::Task<Polled> poll(Instant deadline);
  // Where the log was cut below what poll() has handed out, if the next one is to tell so.
  std::optional<Offset> cut_at(const TopicPartition& tp) const;
  void wake();  // the poll() under way, or else the next one, returns at once
  void tell_empty(bool on) { tell_empty_ = on; }
  env::Task<> close();

 private:
  void forget_news_of(const TopicPartition& tp);
  struct Assigned {
    Offset position = 0;
    Offset asked = 0;                      // the position the last fetched batches were asked from
    LeaderEpoch last_epoch = kNoEpoch;     // of the last batch read; none right after assign()
    LeaderEpoch checked_epoch = kNoEpoch;  // the position was validated against this leader epoch
    std::optional<LeaderInfo> leader;
    NodeId source = kNoNode;  // that is fetched from while there is a leader: that one, or whom it named
    Instant source_until = kForever;
    Uuid topic_id;  // that the position is one of; zero: not known yet
    std::uint64_t generation = 0;  // changes with every assign(): late replies for an earlier one are dropped
    bool moved = false;            // its leader was given up
    bool busy = false;             // part of a fetch or a validation in progress
    Instant not_before{};
    Instant lookup_failed_at{};  // zero if the last lookup found a leader
  };

  env::Task<> run_leaders();
  void read_from(NodeId node, Assigned& assigned, Instant until);
  void give_up_source(const TopicPartition& tp, Assigned& assigned, NodeId node);
  env::Task<> run_node(NodeId node);
  env::Task<> validate(TopicPartition tp, std::uint64_t generation);
  wire::FetchRequest make_request(NodeId node, std::map<TopicPartition, std::uint64_t>* asked);
  void take_reply(NodeId node, const wire::FetchResponse& reply, const std::map<TopicPartition, std::uint64_t>& asked);
  void take_partition(NodeId node, const TopicPartition& tp, const wire::FetchResponse::PartitionData& data);
  env::Task<> find_start(NodeId node, TopicPartition tp, std::uint64_t generation);
  void back_off(NodeId node, const TopicPartition& tp, Assigned& assigned, wire::ErrorCode error);
  void take_error(NodeId node, const TopicPartition& tp, Assigned& assigned,
                  const wire::FetchResponse::PartitionData& data);
  void release(const std::map<TopicPartition, std::uint64_t>& asked, NodeId node, bool stale);
  void cut_back(const TopicPartition& tp, Assigned& assigned, LeaderEpoch epoch, Offset end, std::string why);
  bool tells_of_move(const TopicPartition& tp) const;
  void add_event(ConsumerEvent event);
  void begin_anew_if_recreated(const TopicPartition& tp, Assigned& assigned);
  bool current(const TopicPartition& tp, std::uint64_t generation) const;
  Instant now() const { return cluster_.env().scheduler.now(); }

  NativeCluster& cluster_;
  ConsumerOptions options_;
  bool tell_empty_ = false;
  bool woken_ = false;
  std::map<TopicPartition, Assigned> assigned_;
  std::map<NodeId, bool> node_loops_;
  std::uint64_t next_generation_ = 1;
  std::deque<Fetched> chunks_;
  std::deque<Fetched> later_;  // read after a move of the position that no poll() has told yet
  std::vector<ConsumerEvent> events_;
  env::Gate gate_;
  env::Signal arrived_;
  env::Signal work_;  // assignments, leaders or buffer space changed
};

// One record of a batch with what the batch knows about it.
struct UnpackedBatch {
  wire::BatchView view;
  bool crc_ok = false;
  bool aborted = false;  // belongs to an aborted transaction (by the chunk's list)
};
// The batches of a chunk from `from` on, in order, marking those of aborted transactions. Errc::corrupt names the
// offset reached when bytes are no batch.
Result<std::vector<UnpackedBatch>> unpack(const Fetched& chunk, const mutation::Switches& switches = mutation::no_switches());

}  // namespace ordeal::client
