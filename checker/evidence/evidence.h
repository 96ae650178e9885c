// What happened to the cluster, according to the fault events and the traces.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "checker/evidence/removals.h"
#include "checker/properties/promises.h"

namespace ordeal::checker {

struct FaultSpan {
  std::string id;
  std::string kind;
  std::vector<std::string> targets;
  std::set<std::int32_t> nodes;  // the targets that are brokers
  std::string planned, resolved, evidence;
  std::string status = "planned";  // planned, acted, missed, superseded, failed
  std::optional<std::uint64_t> invoked_ns;
  bool verified = false;           // its begin was proved
  bool took_hold = false;          // something happened to the cluster, even if not where the plan wanted it
  std::uint64_t begin_ns = 0;
  std::uint64_t heal_ns = 0;  // 0: never healed
  std::uint64_t converged_ns = 0;
  std::uint64_t last_event_ns = 0;  // apart from its convergence
  bool acted() const { return took_hold; }
  // Whether it counts for min_faults and required faults: on target, begin and heal proved.
  bool counts() const { return status == "acted"; }
  bool overlaps(std::uint64_t from, std::uint64_t to) const {
    return acted() && begin_ns <= to && (heal_ns == 0 || heal_ns >= from);
  }
};

// One span a fault id, in order of begin (planned ones last).
std::vector<FaultSpan> fault_spans(const std::vector<FaultEvent>& events);

struct Reign {  // one leader epoch of a partition
  LeaderEpoch epoch = kNoEpoch;
  std::int32_t leader = -1;
  std::uint64_t from_ns = 0;
  std::uint64_t not_before_ns = 0;  // earlier than from_ns where somebody else saw it and told it late
};

struct IsrState {
  std::uint64_t t_ns = 0;
  LeaderEpoch epoch = kNoEpoch;
  std::int64_t partition_epoch = -1;
  std::set<std::int32_t> isr;
};

struct PartitionStory {
  std::vector<Reign> reigns;  // by epoch; where two nodes claim one epoch the first claim stands
  std::vector<IsrState> isr;  // by (epoch, partition epoch)
  std::set<LeaderEpoch> unclean;  // as their leaders report; the ISRs need not show it, because some never took effect
  std::map<NodeId, std::map<LeaderEpoch, std::uint64_t>> roles;  // when each replica took its role in each epoch
  bool has_gaps = false;  // a watcher missed a leader epoch
};
std::map<TopicPartition, PartitionStory> partition_stories(const std::vector<TraceEvent>& traces);

std::string scalar(const nlohmann::json& value);              // a string without its quotes, anything else as JSON
std::set<std::int32_t> parse_nodes(const std::string& list);  // "1,2,3"
std::int32_t node_named(const std::string& target);           // "n2", "2", "node-2", "10.77.0.12" -> 2; -1 if none

struct DeposedLeader {
  NodeId node = kNoNode;
  LeaderEpoch first_epoch = kNoEpoch, epoch = kNoEpoch;  // it led in all of these
  std::uint64_t from_ns = 0, to_ns = 0;                  // while it may have served beside a successor
  bool overlaps(std::uint64_t from, std::uint64_t to) const { return from_ns <= to && from <= to_ns; }
};

inline constexpr const char* kOffsetsTopic = "__consumer_offsets";
inline constexpr const char* kTransactionsTopic = "__transaction_state";
inline constexpr const char* kShareStateTopic = "__share_group_state";  // Apache Kafka's
inline constexpr std::uint64_t kLearnsNs = 10'000'000'000;  // without a fault, a deposed broker knows it by then
inline constexpr std::uint64_t kSoonestRetryNs = 20'000'000;  // of any client

class Evidence {
 public:
  explicit Evidence(const Context& context);

  const PartitionStory& story(const TopicPartition& partition) const;  // empty without a trace
  bool is_fully_traced(const TopicPartition& partition) const { return !reigns(partition).empty(); }
  std::vector<TopicPartition> partitions_of(const std::string& topic) const;  // those that a trace names
  // Those of __consumer_offsets that may hold the group.
  std::vector<TopicPartition> partitions_of_group(const std::string& group, std::int32_t offsets_partitions) const;
  bool are_all_brokers(const std::set<std::int32_t>& nodes) const;
  bool knows_all_faults() const { return !anything_possible_; }
  const std::vector<FaultSpan>& faults() const { return faults_; }
  std::uint64_t acted() const;    // faults that did something
  std::uint64_t counted() const;  // of these, the ones that count for min_faults
  std::vector<DeposedLeader> deposed_leaders(const TopicPartition& partition) const;
  // Times within which a deposed coordinator of this group may have answered clients from the past.
  struct Span {
    std::uint64_t from_ns = 0, to_ns = 0;
    std::uint64_t current_until_ns = 0;  // the deposed broker knows everything that was acknowledged before this time
    bool observed = false;               // a trace shows the change
  };
  std::vector<Span> coordinator_doubt(const std::string& group, std::int32_t offsets_partitions) const;
  // The same of a deposed leader of that partition.
  std::vector<Span> leader_doubt(const TopicPartition& partition) const;
  // Empty where the traces are missing or have gaps.
  std::span<const Reign> reigns(const TopicPartition& partition) const;
  // Whether any fault, known or not, may have delayed something in that time.
  bool troubled_between(std::uint64_t from_ns, std::uint64_t to_ns) const;
  // Whether a request of that time may have been kept back until after its connection was closed.
  bool requests_held_between(std::uint64_t from_ns, std::uint64_t to_ns) const;
  std::uint64_t last_heal_ns() const;  // 0: no fault acted; UINT64_MAX: one was never healed
  std::vector<Removal> removals(const TopicPartition& partition) const;
  // A log start offset is checkpointed lazily, so a broker that stops after a deletion may serve the records again.
  // Returns when the last deletion ended that an unclean stop follows.
  std::optional<std::uint64_t> last_revertible_deletion_ns() const;
  // The highest log start offset of any replica, if the brokers trace it.
  std::optional<std::int64_t> highest_log_start(const TopicPartition& partition) const;
  std::uint64_t dropped_trace_events() const { return dropped_; }

 private:
  static void add_changes(const PartitionStory& story, std::vector<Span>& spans);
  std::vector<Span> widened(std::vector<Span> spans, bool traced, std::span<const FaultSpan> faults) const;
  static std::uint64_t learned_by_ns(Span span, std::span<const FaultSpan> faults);

  bool anything_possible_ = false;  // faults may have acted that nobody recorded or proved
  std::set<std::int32_t> brokers_, self_traced_;
  std::vector<FaultSpan> faults_;
  std::map<TopicPartition, PartitionStory> stories_;
  std::vector<Removal> removals_;
  std::map<TopicPartition, std::int64_t> log_starts_;  // the highest of any replica
  std::uint64_t dropped_ = 0;
};

}  // namespace ordeal::checker
