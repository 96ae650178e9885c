// Runs the shards of one internal topic on one broker: loads those it leads, decides requests on them, writes what they
// decide, and hands out replies once that is committed. The order of these steps is in shard.h.
//
// Invariants
//   - A shard lives in exactly one leader epoch of its partition. Any other epoch, or the loss of leadership, drops it
//     with all that waits on it (NOT_COORDINATOR); nothing is written, answered or performed for it afterwards (C14).
//   - Replies and actions leave in the order of the events that made them, each after everything that had been appended
//     when it was decided is committed: also those of events that wrote nothing, since they may rest on such records.
//   - Events of one partition are decided one after the other, in the order they came.
//   - An append that the log refuses fails what was to be answered with it, and nothing else.
//   - Every token is answered exactly once: by the shard's reply, or with an error.
#pragma once

#include <any>
#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/base/types.h"
#include "broker/coord/shard.h"
#include "broker/coord/view.h"
#include "broker/env/env.h"
#include "broker/env/task.h"
#include "broker/meta/image.h"
#include "broker/replica/local_log.h"
#include "broker/wire/error_codes.h"

namespace ordeal::coord {

// Less than clients wait by default, so that they hear from us what to do.
inline constexpr Duration kAnswerWithin = 20s;

class Runtime {
 public:
  // The body is the API's response struct, as the shard's Reply has it. Errors: NOT_COORDINATOR (this broker does not
  // lead the partition, or stopped to, or cannot make sense of its log), COORDINATOR_LOAD_IN_PROGRESS,
  // COORDINATOR_NOT_AVAILABLE (the log refused what was to be written, for lack of replicas; or no answer came before the
  // deadline, and whether it took effect is not known), MESSAGE_TOO_LARGE (the records do not fit into a batch; nothing
  // was written), INVALID_PRODUCER_EPOCH or INVALID_TXN_STATE (the log refused a transactional batch; nothing was
  // written).
  class Answer {
   public:
    explicit Answer(std::any body) : body_(std::move(body)) {}
    Answer(std::unexpected<wire::ErrorCode> refused) : error_(refused.error()) {}
    bool has_value() const { return error_ == wire::ErrorCode::none; }
    explicit operator bool() const { return has_value(); }
    wire::ErrorCode error() const { return error_; }
    std::any& operator*() { return body_; }
    const std::any& operator*() const { return body_; }

   private:
    std::any body_;
    wire::ErrorCode error_ = wire::ErrorCode::none;
  };
  using Decide = std::function<Effects(Shard&, Token, const Now&)>;
  using Look = std::function<std::any(const Shard&, const Now&)>;
  using Event = std::function<Effects(Shard&, const Now&)>;

  struct Options {
    std::string topic;  // kOffsetsTopic or kTransactionTopic
    std::function<std::unique_ptr<Shard>(PartitionId)> make_shard;
    // Effects::actions, one by one, in order. `epoch` is the leader epoch of the partition: the coordinator epoch of
    // the markers. Must not suspend; it may call inject().
    std::function<void(PartitionId, LeaderEpoch, std::any action)> perform;
    // The shard of that epoch is gone: whatever the owner still does for it has to end. May be empty.
    std::function<void(PartitionId, LeaderEpoch)> unloaded;
    std::size_t load_bytes = 1 << 20;  // a read while loading
    View::Storage view;                // where the shards are kept on disk beside the log; by default nowhere
    // Asked when a reply rests on what is not committed: true hands it out all the same, a known bug. Empty: never.
    std::function<bool()> show_early;
    // Asked when this broker leads a partition again, after others did: true: the shard of then goes on as if nothing had
    // happened, a known bug. Empty: never.
    std::function<bool()> resume;
    // Asked when the log refuses what a shard writes: true drops the shard and loads it again, a known bug. Empty: never.
    std::function<bool()> drop_refused;
  };

  // `env` and `log` must outlive the runtime; destroy it after stop() has returned (or the node's tasks were dropped).
  Runtime(env::Env& env, replica::LocalLog& log, Options options);
  ~Runtime();
  Runtime(const Runtime&) = delete;
  Runtime& operator=(const Runtime&) = delete;

  // Every image, after the partitions took the roles it gives: loads what this broker now leads, drops what it does
  // not. Returns at once; loading goes on in the background.
  void on_image(meta::ImagePtr image);
  // Drops every shard, and waits for the tasks. Later calls answer NOT_COORDINATOR.
  env::Task<> stop();

  // Needs the topic in the image; -1: there is no such topic yet.
  PartitionId partition_of(std::string_view key) const;
  // none, NOT_COORDINATOR or COORDINATOR_LOAD_IN_PROGRESS.
  wire::ErrorCode availability(PartitionId partition) const;
  // Partitions whose shards are loaded here, in order: for requests that ask all of them (ListGroups).
  std::vector<PartitionId> active() const;
  // Partitions led here whose shards cannot be asked yet.
  bool loading() const;
  // The epoch in which the shard is loaded; nullopt: it is not.
  std::optional<LeaderEpoch> epoch_of(PartitionId partition) const;
  // Replays the log into a fresh shard, as far as the loaded one has come, and says what only one of the two holds
  // (Shard::durable). Empty: they agree, or there is none loaded. For whoever tests this.
  env::Task<std::vector<std::string>> differs_from_log(PartitionId partition);

  // Decides on the shard now: the call reaches `decide` before it first suspends, unless the log is held by a blocking
  // job just then. The token given to `decide` stays open until some Effects reply to it, the deadline passes or the
  // shard is dropped; a reply to a token that is no longer open is let go.
  env::Task<Answer> submit(PartitionId partition, Decide decide, Instant deadline);
  // Looks at the shard now, and returns what was seen once everything appended so far is committed, so that it stands.
  // Not before the deadline: COORDINATOR_LOAD_IN_PROGRESS, since Java consumers up to 3.8 take COORDINATOR_NOT_AVAILABLE
  // in answer to a question about offsets for their end.
  env::Task<Answer> read(PartitionId partition, Look look, Instant deadline);
  // Both for the shard of a group or a transactional id, with errors in words that clients of coordinators know.
  template <class Body>
  env::Task<std::expected<Body, wire::ErrorCode>> submit_for(std::string key, Decide decide,
                                                             Duration within = kAnswerWithin) {
    Answer answer = co_await submit(partition_of(key), std::move(decide), after(within));
    if (answer) co_return std::any_cast<Body>(std::move(*answer));
    const bool oversized = answer.error() == wire::ErrorCode::message_too_large;
    co_return std::unexpected(oversized ? wire::ErrorCode::unknown_server_error : answer.error());
  }
  template <class Body>
  env::Task<std::expected<Body, wire::ErrorCode>> read_for(std::string key, Look look) {
    Answer answer = co_await read(partition_of(key), std::move(look), after(kAnswerWithin));
    if (answer) co_return std::any_cast<Body>(std::move(*answer));
    co_return std::unexpected(answer.error());
  }
  // The same path for things without a client: results of markers, changes of the image. Nothing happens unless the
  // shard is loaded in `epoch`.
  void inject(PartitionId partition, LeaderEpoch epoch, Event event);

  // WriteTxnMarkers into a partition of this topic: appends the control batch, has the shard replay it if it is loaded
  // (if it is being loaded the marker is read from the log), and waits until it is committed. Errors are those of
  // LocalLog::append and committed.
  struct MarkerOrigin {
    std::int32_t coordinator_epoch = -1;
    std::int8_t transaction_version = 1;
  };
  env::Task<wire::ErrorCode> append_marker(PartitionId partition, Marker marker, MarkerOrigin origin, Instant deadline);

 private:
  Instant after(Duration duration) const;

  struct Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace ordeal::coord
