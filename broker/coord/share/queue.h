// The mover of one share group (KIP-932) on one broker. It serves the share-partitions that the broker leads.
//
// One task reads and writes their states at the group's coordinator, one request at a time; changes made meanwhile go
// into the next request. A failed write is retried until it is persisted or fenced, so an acknowledgement that returned
// an error may still take effect.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "broker/coord/share/share_partition.h"
#include "broker/coord/txn/broker_link.h"
#include "broker/env/sync.h"
#include "broker/replica/replica_manager.h"

namespace ordeal::coord::share {

// What a Queue needs from its broker. All of it must outlive the Queue.
struct Wiring {
  env::Env* env = nullptr;
  const BrokerConfig* config = nullptr;
  const mutation::Switches* switches = nullptr;
  replica::Partitions* partitions = nullptr;
  replica::LocalLog* log = nullptr;
  std::function<meta::ImagePtr()> image;
  std::function<env::Task<wire::ErrorCode>(std::string name, ConfigMap settings, Instant deadline)> create_topic;
  // This broker's own coordinator.
  std::function<env::Task<wire::ReadShareGroupStateResponse>(wire::ReadShareGroupStateRequest)> read;
  std::function<env::Task<wire::WriteShareGroupStateResponse>(wire::WriteShareGroupStateRequest)> write;

  [[nodiscard]] Instant now() const { return env->scheduler.now(); }
};

using PartitionKey = std::pair<Uuid, PartitionId>;

// A partition that this broker leads, within one leader epoch.
struct LedPartition {
  PartitionKey key;
  TopicPartition at;
  LeaderEpoch epoch = kNoEpoch;
  std::uint64_t watch = 0;
  std::optional<SharePartition> queue;  // empty while its state is being read
  std::int32_t state_epoch = 0;
  wire::ErrorCode dropped = wire::ErrorCode::none;  // why it is no longer served
  std::int64_t record_bytes = 0;                    // the record size in the last read
  std::uint64_t written_in = 0;                     // the last write request; the oldest go first
};
using LedPtr = std::shared_ptr<LedPartition>;

class DeadLetterWriter;

class Queue {
 public:
  Queue(const Wiring& wiring, std::string group_id);

  [[nodiscard]] const ShareGroupConfig& config() const { return config_; }
  // Notified when there may be something to acquire.
  env::Signal& offers() { return *offers_; }

  // Starts serving the partition if necessary. Fails if it does not exist or this broker does not lead it.
  std::expected<LedPtr, wire::ErrorCode> lead(const PartitionKey& key);
  [[nodiscard]] LedPtr find(const PartitionKey& key) const;  // null if it is not being served
  // Call this after anything that may have incremented a version or set a lock.
  void changed(bool offers);
  void release_all(Holder holder);
  void follow(const meta::ClusterImage& image);
  // Returns ErrorCode::none once that version is persisted.
  env::Task<wire::ErrorCode> wait_persisted(LedPtr led, std::uint64_t version, Instant deadline);

  // Returns when there are no sessions and nothing to write, or after stop().
  env::Task<> run();
  void count_sessions(int more);
  void stop();

 private:
  void drop(const LedPtr& led, wire::ErrorCode why);
  bool refused(const LedPtr& led, wire::ErrorCode error);
  Instant expire();
  // These return false if a retry is needed.
  env::Task<bool> read_states();
  env::Task<bool> begin(LedPtr led, wire::ReadShareGroupStateResponse::Partition read);
  env::Task<bool> write_states();
  env::Task<bool> write_dead_letters(LedPtr led, SharePartition* queue);
  template <class Request>
  env::Task<typename Request::Response> call_coordinator(Request request);

  const Wiring* wiring_;
  std::string group_id_;
  ShareGroupConfig config_;
  std::map<PartitionKey, LedPtr> led_;
  std::shared_ptr<env::Signal> offers_;
  std::shared_ptr<DeadLetterWriter> dead_letters_;
  env::Signal work_;
  env::Signal written_;
  std::optional<txn::BrokerLink> link_;
  NodeId linked_ = kNoNode;
  std::uint64_t writes_ = 0;
  int sessions_ = 0;
  bool work_due_ = false;
  bool stopped_ = false;
};

}  // namespace ordeal::coord::share
