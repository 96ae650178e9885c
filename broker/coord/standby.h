// What followers keep ready: for each partition that this broker copies, a shard that has replayed what is committed.
//
// When the broker becomes the leader, only what lies past `next` has to be replayed, however many groups or
// transactions there are: a fail-over takes no longer for them. Such a shard is made from the view on disk (view.h), and
// the view follows it.
//
// Invariants
//   - Only what lies below the high watermark is replayed: a leader's log may lack anything else.
//   - A shard is handed out only if the log still has, at next - 1, a record of the epoch it had when it was replayed;
//     then the logs agree up to there. Otherwise it is thrown away, and the log replayed from its start.
//   - A shard that was active is never a standby again: it has seen what was not committed.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string_view>

#include "broker/coord/runtime_impl.h"

namespace ordeal::coord {

class Standbys {
 public:
  struct Ready {
    std::unique_ptr<Shard> shard;
    Offset next = 0;  // the log is to be replayed from here on
    View::Claim view;
    std::string_view source = "log";  // what the shard was made from: or "view", "standby"
    replica::Purges purges = {};      // of the log when the replay began
  };

  Standbys(env::Env& env, replica::LocalLog& log, View& view, const Runtime::Options& options);

  // Which partitions there are to follow; those not led here are. Another topic forgets all shards.
  void follow(const Uuid& topic_id, std::int32_t partitions);
  // The shard that the partition's new leader may go on from; one that is just being made is waited for. nullopt: there
  // is none that fits its log.
  env::Task<std::optional<Ready>> take(PartitionId partition);
  // A fresh shard, with what the view on disk has if that fits the log.
  env::Task<Ready> make(PartitionId partition);
  // Follows until the gate closes.
  static env::Task<> run(Standbys* self, env::Gate* gate);

 private:
  struct Copy {
    std::unique_ptr<Shard> shard;
    View::Position at;
    View::Claim view;
    replica::Purges purges;
    bool damaged = false;  // the leader will say so
  };
  using CopyPtr = std::shared_ptr<Copy>;
  bool fits(const TopicPartition& at, const View::Position& position, const replica::Purges& purges) const;
  // What there is to go on with; null: this partition is not to be followed now.
  env::Task<CopyPtr> copy_of(PartitionId partition);
  // One step; true: there is more to be replayed at once.
  env::Task<bool> catch_up(PartitionId partition);
  env::Task<bool> replay_some(TopicPartition at, CopyPtr copy);
  env::Task<> save(CopyPtr copy);

  env::Env& env_;
  replica::LocalLog& log_;
  View& view_;
  const Runtime::Options& options_;
  Uuid topic_id_;
  std::int32_t partitions_ = 0;
  std::map<PartitionId, CopyPtr> copies_;
  std::set<PartitionId> making_;
  env::Signal made_;
};

}  // namespace ordeal::coord
