// The requests with which probes write and read records.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/wire/messages/fetch.h"
#include "broker/wire/messages/offsets.h"
#include "broker/wire/record_batch.h"
#include "workloads/probes/probe_client.h"

namespace ordeal::probes {

struct ProbeRecord {
  Offset offset = kNoOffset;
  std::string value;  // also its key
  WallMs timestamp = kNoTimestamp;
  LeaderEpoch epoch = kNoEpoch;
  bool operator==(const ProbeRecord&) const = default;
};

struct Produced {
  ErrorCode error = ErrorCode::none;
  Offset base_offset = kNoOffset;
};

struct Fetched {
  std::vector<ProbeRecord> records;  // without those of aborted transactions
  Offset next = kNoOffset;           // none if there was no batch
};

Bytes encode_batch(const std::vector<ProbeRecord>& records, const wire::BatchOptions& options = {});
Fetched decode_batches(const Slice& batches, const std::vector<wire::FetchResponse::AbortedTransaction>& aborted = {});
Fetched decode_batches(const wire::FetchResponse::PartitionData& response);

// The requests of one partition, which must have been located.
class ProbeLog {
 public:
  ProbeLog(ProbeClient& client, TopicPartition at) : client_(&client), at_(std::move(at)) {}

  [[nodiscard]] const TopicPartition& at() const { return at_; }
  [[nodiscard]] Uuid topic_id() const;

  env::Task<Produced> produce(Bytes batch, std::int16_t version, std::optional<std::string> transactional_id = {});
  // Waits briefly for records if `wait` is set.
  env::Task<wire::FetchResponse::PartitionData> fetch(wire::FetchRequest::FetchPartition from, bool read_committed,
                                                      bool wait);
  env::Task<ProbeClient::Pending<wire::FetchRequest>> begin_fetch(wire::FetchRequest::FetchPartition from,
                                                                  bool read_committed, bool wait, int lane);
  env::Task<wire::FetchResponse::PartitionData> end_fetch(ProbeClient::Pending<wire::FetchRequest> pending);
  env::Task<wire::ListOffsetsResponse::ListOffsetsPartitionResponse> list_offset(std::int64_t timestamp,
                                                                                 bool read_committed = false);
  env::Task<bool> delete_records(Offset before);  // returns whether it was acknowledged

 private:
  ProbeClient* client_;
  TopicPartition at_;
};

}  // namespace ordeal::probes
