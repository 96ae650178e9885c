// One face for every client that lives outside Env: librdkafka in this process, or any client behind an adapter.
//
// A workload is written against these classes, so what it records and judges does not depend on who speaks Kafka.
// Rules that every implementation keeps:
//   - an object is used by one thread; deliveries are reported on that thread, inside poll(), purge_all() and what ends
//     a transaction; rebalances inside poll() and leave(). The native client has one thread for all and reports at once,
//     whatever its user waits for (native/family.h);
//   - produce() without a refusal is followed by exactly one delivery with its tag, purge_all() at the latest;
//   - errors carry a name that outcome.h judges, and `not_persisted` only where the client truly knows it;
//   - broken() means that the client failed as a program (an adapter died, hung or talked nonsense). That is the
//     harness's failure and no finding: the trial ends without a verdict.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/result.h"
#include "broker/base/types.h"
#include "workloads/client/delivery.h"
#include "workloads/client/time.h"
#include "workloads/history/record.h"

namespace ordeal::client {

using Properties = std::vector<std::pair<std::string, std::string>>;  // a client's configuration, in order

using OnDelivery = std::function<void(const Delivery&)>;

// Nothing was queued and no delivery will follow.
struct Refused {
  std::string error;
  std::string text;
};

// A producer went on under a new id or epoch, and which batch it had been refused before that, if it tells: one of
// these for each such batch, or one without.
struct Reset {
  ProducerId old_id = kNoProducerId;
  ProducerEpoch old_epoch = -1;
  ProducerId new_id = kNoProducerId;
  ProducerEpoch new_epoch = -1;
  std::int32_t code = 0;  // Kafka's error code; 0: it was the client's own will, or it does not tell
  std::optional<TopicPartition> refused;
  std::int32_t sequence = -1;  // the first one of the refused batch
  NodeId node = kNoNode;       // who refused it
  std::optional<Instant> at;   // where the client tells
};

class ProducerClient {
 public:
  virtual ~ProducerClient() = default;  // outcomes that are still open are reported first, as unknown

  // Queues one record for an explicit partition.
  virtual std::optional<Refused> produce(const TopicPartition& to, std::optional<ByteView> key, ByteView value,
                                         std::uint64_t tag) = 0;
  virtual int poll(int timeout_ms) = 0;                  // deliveries served
  virtual std::size_t queued() const = 0;                // records whose outcome is open
  virtual std::optional<Error> fatal_error() const = 0;  // an idempotent producer that gave up: replace it
  virtual void purge_all() = 0;                          // reports every open record now; nothing is produced after it
  virtual std::optional<Error> broken() const { return std::nullopt; }
  virtual std::vector<Reset> take_resets() { return {}; }  // since the last time it was asked
};

struct Position {
  std::size_t object;  // index into the table given at creation
  Offset offset;       // or kFromStart
};
inline constexpr Offset kFromStart = -2;

struct Received {
  std::size_t object = 0;
  Offset offset = 0;
  ByteView value;                       // valid until the batch is destroyed
  LeaderEpoch leader_epoch = kNoEpoch;  // of the record, if the client tells
  ByteView key = {};                    // as `value`
};

struct ConsumeError {
  std::optional<std::size_t> object;
  std::string error;
  std::string text;
};

// What one poll returned, in delivery order; errors beside it.
struct ConsumedBatch {
  std::vector<Received> records;
  std::vector<ConsumeError> errors;
  std::shared_ptr<void> memory;  // what the values point into
  // Where it went by itself after these records, since the log does not have its position any more; most do not tell.
  std::vector<Position> moved = {};
};

class ConsumerClient {
 public:
  virtual ~ConsumerClient() = default;

  virtual Status assign(const std::vector<Position>& positions) = 0;  // replaces the assignment
  virtual Status seek(const Position& to) = 0;
  // Up to `max` records that arrive within the timeout.
  virtual ConsumedBatch poll(int timeout_ms, std::size_t max) = 0;
  virtual std::optional<Error> broken() const { return std::nullopt; }
};

// Who a member of a group is at one moment. `proof` is what the client needs to commit in that member's name.
struct Membership {
  std::string member;            // as the coordinator named it; empty: none (now)
  std::int32_t generation = -1;  // -1: none
  bool known = false;            // member and generation are what the client truly goes by; some do not tell
  std::shared_ptr<const void> proof;
};

// What a group gave a member or took from it. Told before it is in force: a last commit may still be made.
struct Rebalance {
  enum class Kind : std::uint8_t {
    assigned,
    revoked,
    lost  // somebody else may own them already
  };
  Kind kind = Kind::assigned;
  std::vector<std::size_t> objects;
  Membership membership;
};
using OnRebalance = std::function<void(const Rebalance&)>;

// How a call to the cluster ended; `error` is empty if it did what it says.
struct CallResult {
  std::string error;
  std::string text;
  bool refused = false;  // of a commit of offsets: the coordinator has said no to each
  bool ok() const { return error.empty(); }
};

// A consumer that may be a member of a group. Destroying it without leave() is a crash: the group hears nothing of it.
class GroupClient : public ConsumerClient {
 public:
  virtual Status subscribe(const std::vector<std::string>& topics) = 0;  // poll() never returns what was taken away
  virtual Membership membership() const = 0;
  virtual CallResult commit(
      const std::vector<Position>& next) = 0;  // the positions to go on from; waits for the answer
  // What the coordinator holds; kNoOffset where it holds nothing.
  virtual Result<std::vector<Position>> committed(const std::vector<std::size_t>& objects, int timeout_ms) = 0;
  // Gives its partitions back and says so; nothing is called after it. An error: the client hangs, and the group learns
  // it by the session's end.
  virtual CallResult leave() = 0;
  virtual std::optional<Error> fatal_error() const { return std::nullopt; }  // it gave up (fenced): replace it
};

// Where a transactional producer stands after a call.
struct TxnResult : CallResult {
  enum class Next : std::uint8_t {
    go_on,  // it worked
    again,  // the same call may be made again and goes on where it was
    abort,  // this transaction is to be aborted
    end     // this producer is finished: a new one takes over under its id
  };
  Next next = Next::go_on;
  // The client vouches that what failed can never take effect: no broker was asked, or each that was has refused.
  bool never_asked = false;
  ProducerId producer_id = kNoProducerId;  // of init(), where the client tells
  ProducerEpoch producer_epoch = -1;
};

// A producer with a transactional id. produce() stands between begin() and commit() or abort().
class TransactionalClient : public ProducerClient {
 public:
  virtual TxnResult init(int timeout_ms) = 0;
  virtual TxnResult begin() = 0;
  // `who` is the member whose positions these are, as it was when they were read. `table` says what objects are.
  virtual TxnResult send_offsets(const std::vector<Position>& next, const std::vector<TopicPartition>& table,
                                 const Membership& who, int timeout_ms) = 0;
  virtual TxnResult commit(int timeout_ms) = 0;
  virtual TxnResult abort(int timeout_ms) = 0;
};

// What a workload asks of its clients; each family says it in its own properties.
struct ClientSettings {
  std::vector<Endpoint> bootstrap;
  std::string client_id;
  std::int32_t request_timeout_ms = 5000;
};

struct ProducerSettings : ClientSettings {
  std::int32_t acks = -1;
  bool idempotence = true;
  std::string compression = "none";
  std::int32_t linger_ms = 5;
  std::int32_t max_in_flight = 5;
  std::int32_t retries = -1;  // -1: the client's default
  std::int32_t delivery_timeout_ms = 15000;
  std::int32_t first_sequence = 0;  // these two of the native client only
  std::size_t records_max = 0;      // that await their outcome; 0: its default
};

struct ConsumerSettings : ClientSettings {
  std::string isolation = "read_committed";
  std::string rack;  // client.rack; empty: none
  std::int32_t poll_interval_ms = 100;
  std::size_t poll_max = 2000;  // records of one poll
  bool shows_damage = false;    // the native client hands out batches whose checksum is wrong
};

struct GroupSettings : ConsumerSettings {
  std::string group;
  std::string instance;  // of a static member; empty: a dynamic one
  std::string assignor = "range";
  std::int32_t session_timeout_ms = 6000;
  std::int32_t max_poll_interval_ms = 30000;
  bool consumer_protocol = false;  // KIP-848: the brokers set the session, and assign

  const char* remote_assignor() const { return assignor == "range" ? "range" : "uniform"; }
};

struct TxnSettings : ProducerSettings {
  std::string transactional_id;
  std::int32_t transaction_timeout_ms = 10000;
  bool exact_timeouts = false;  // else the native client fits those of records and offsets to the others
};

struct ShareSettings : ConsumerSettings {
  std::string group;
  std::vector<std::string> topics;
  std::int32_t max_poll_interval_ms = 30000;
  bool exact = false;  // share.acquire.mode=record_limit
};

// What one poll of a share group handed over.
struct SharedBatch : ConsumedBatch {
  std::vector<std::int32_t> deliveries;  // of each of the records
  // Only of clients that see single fetches: who was asked, for what, and whether its answer was lost.
  NodeId node = kNoNode;
  std::vector<std::size_t> asked;
  bool lost = false;
};

struct Acknowledgement {
  std::size_t object = 0;
  Offset offset = 0;
  history::Outcome outcome = history::Outcome::accept;
};

// A member of a share group (KIP-932). Destroying it without leave() is a crash.
class ShareClient {
 public:
  virtual ~ShareClient() = default;

  // All that it hands over is to be accepted, released or rejected before the next.
  virtual SharedBatch poll(int timeout_ms) = 0;
  // How long ago what the next poll hands over may have been acquired: most clients fetch ahead.
  virtual Duration ahead() const = 0;
  // Waits for the answers: one for each object.
  virtual std::map<std::size_t, CallResult> acknowledge(const std::vector<Acknowledgement>& all) = 0;
  virtual void leave() = 0;
  // Changes a setting of its group. One attempt.
  virtual CallResult configure(const std::string& name, const std::string& value) = 0;
  virtual bool renews() const { return false; }
  // From now on a poll hands over so many records at least, if they are there and the client can change that.
  virtual void take_more(std::size_t /*records*/) {}
  // How many records the group has yet to settle; nullopt: that is not to be known.
  virtual std::optional<std::int64_t> lag() { return std::nullopt; }
  virtual std::optional<Error> broken() const { return std::nullopt; }
};

// Makes clients of one kind. Outlives them. producer() and consumer() may be called by any thread.
class ClientFamily {
 public:
  virtual ~ClientFamily() = default;
  virtual std::string kind() const = 0;                                    // "librdkafka", "java", ...
  virtual std::string version() const = 0;                                 // of the client library
  virtual std::map<std::string, std::string> facts() const { return {}; }  // more for the history's header
  virtual Time& time() { return kernel_time(); }                           // as its clients' users see it pass
  virtual Duration tick() const { return {}; }  // of producers that need no poll(): how long a paced sender sleeps
  virtual Result<std::unique_ptr<ProducerClient>> producer(const ProducerSettings& settings,
                                                           OnDelivery on_delivery) = 0;
  virtual Result<std::unique_ptr<ConsumerClient>> consumer(const ConsumerSettings& settings,
                                                           std::vector<TopicPartition> table) = 0;
  // A family that has none says so.
  virtual Result<std::unique_ptr<GroupClient>> member(const GroupSettings&, std::vector<TopicPartition>, OnRebalance) {
    return fail(Errc::unsupported, kind() + ": groups are not supported with this client");
  }
  virtual Result<std::unique_ptr<ShareClient>> sharer(const ShareSettings&, std::vector<TopicPartition>) {
    return fail(Errc::unsupported, kind() + ": share groups are not supported with this client");
  }
  virtual Result<std::unique_ptr<TransactionalClient>> transactional(const TxnSettings&, OnDelivery) {
    return fail(Errc::unsupported, kind() + ": transactions are not supported with this client");
  }
};

}  // namespace ordeal::client
