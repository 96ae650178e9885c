// Writes the records that a share group has given up to its dead-letter topic (KIP-1191).
//
// Queue calls this before it persists those records as archived. A failover can therefore duplicate a dead letter, but
// cannot lose one.
#pragma once

#include <map>
#include <span>
#include <string>

#include "broker/coord/share/queue.h"
#include "broker/wire/record_batch.h"

namespace ordeal::coord::share {

class DeadLetterWriter {
 public:
  using Letters = std::span<const SharePartition::DeadLetter>;

  DeadLetterWriter(const Wiring& wiring, std::string group_id) : wiring_(&wiring), group_id_(std::move(group_id)) {}

  // Returns how many of the first letters are finished, or 0 if the caller must retry. As in Kafka, letters that the
  // configuration does not permit are logged and dropped.
  env::Task<std::size_t> write(LedPtr source, Letters letters, ShareGroupConfig config);
  void close();

 private:
  env::Task<wire::ErrorCode> produce(meta::TopicPtr topic, PartitionId source, Bytes batch);
  void append(wire::BatchBuilder& batch, const LedPartition& source, const SharePartition::DeadLetter& letter,
              const wire::Record& original) const;
  [[nodiscard]] wire::BatchBuilder build(const LedPartition& source, Letters letters, ByteView originals,
                                         std::size_t bytes_max) const;
  void warn(std::string_view event, const LedPartition& source, Letters letters, std::string_view reason) const;

  const Wiring* wiring_;
  std::string group_id_;
  std::map<NodeId, txn::BrokerLink> links_;
};

}  // namespace ordeal::coord::share
