// What a transactional producer says to its coordinator and to a group's: AddPartitionsToTxn (24), AddOffsetsToTxn
// (25), EndTxn (26), TxnOffsetCommit (28). InitProducerId is in producer_id.h.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/base/types.h"
#include "broker/wire/error_codes.h"
#include "broker/wire/message.h"

namespace ordeal::wire {

struct AddPartitionsToTxnResponse;

// Versions 0 to 3 are clients' and carry one transaction; 4 and 5 are brokers', carry several and may only ask whether
// the partitions are in the open transaction (verify_only). Version 5 differs from 4 in meaning alone: its sender knows
// TRANSACTION_ABORTABLE.
struct AddPartitionsToTxnRequest {
  static constexpr ApiKey kKey = ApiKey::add_partitions_to_txn;
  static constexpr const char* kName = "AddPartitionsToTxnRequest";
  using Response = AddPartitionsToTxnResponse;

  struct AddPartitionsToTxnTopic {
    std::string name;
    std::vector<std::int32_t> partitions;
    bool operator==(const AddPartitionsToTxnTopic&) const = default;
    template <class V>
    void visit(V& v) {
      v("name", name);
      v("partitions", partitions);
    }
  };
  struct AddPartitionsToTxnTransaction {
    std::string transactional_id;
    std::int64_t producer_id = 0;
    std::int16_t producer_epoch = 0;
    bool verify_only = false;
    std::vector<AddPartitionsToTxnTopic> topics;
    template <class V>
    void visit(V& v) {
      v("transactional_id", transactional_id);
      v("producer_id", producer_id);
      v("producer_epoch", producer_epoch);
      v("verify_only", verify_only);
      v("topics", topics);
    }
  };

  std::vector<AddPartitionsToTxnTransaction> transactions;
  std::string v3_and_below_transactional_id;
  std::int64_t v3_and_below_producer_id = 0;
  std::int16_t v3_and_below_producer_epoch = 0;
  std::vector<AddPartitionsToTxnTopic> v3_and_below_topics;
  template <class V>
  void visit(V& v) {
    v("transactions", transactions, since(4));
    v("v3_and_below_transactional_id", v3_and_below_transactional_id, versions(0, 3));
    v("v3_and_below_producer_id", v3_and_below_producer_id, versions(0, 3));
    v("v3_and_below_producer_epoch", v3_and_below_producer_epoch, versions(0, 3));
    v("v3_and_below_topics", v3_and_below_topics, versions(0, 3));
  }
};

struct AddPartitionsToTxnResponse {
  static constexpr ApiKey kKey = ApiKey::add_partitions_to_txn;
  static constexpr const char* kName = "AddPartitionsToTxnResponse";

  struct AddPartitionsToTxnPartitionResult {
    std::int32_t partition_index = 0;
    ErrorCode partition_error_code = ErrorCode::none;
    template <class V>
    void visit(V& v) {
      v("partition_index", partition_index);
      v("partition_error_code", partition_error_code);
    }
  };
  struct AddPartitionsToTxnTopicResult {
    std::string name;
    std::vector<AddPartitionsToTxnPartitionResult> results_by_partition;
    template <class V>
    void visit(V& v) {
      v("name", name);
      v("results_by_partition", results_by_partition);
    }
  };
  struct AddPartitionsToTxnResult {
    std::string transactional_id;
    std::vector<AddPartitionsToTxnTopicResult> topic_results;
    template <class V>
    void visit(V& v) {
      v("transactional_id", transactional_id);
      v("topic_results", topic_results);
    }
  };

  std::int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::none;
  std::vector<AddPartitionsToTxnResult> results_by_transaction;
  std::vector<AddPartitionsToTxnTopicResult> results_by_topic_v3_and_below;
  template <class V>
  void visit(V& v) {
    v("throttle_time_ms", throttle_time_ms);
    v("error_code", error_code, since(4));
    v("results_by_transaction", results_by_transaction, since(4));
    v("results_by_topic_v3_and_below", results_by_topic_v3_and_below, versions(0, 3));
  }
};

struct AddOffsetsToTxnResponse;

struct AddOffsetsToTxnRequest {
  static constexpr ApiKey kKey = ApiKey::add_offsets_to_txn;
  static constexpr const char* kName = "AddOffsetsToTxnRequest";
  using Response = AddOffsetsToTxnResponse;

  std::string transactional_id;
  std::int64_t producer_id = 0;
  std::int16_t producer_epoch = 0;
  std::string group_id;
  template <class V>
  void visit(V& v) {
    v("transactional_id", transactional_id);
    v("producer_id", producer_id);
    v("producer_epoch", producer_epoch);
    v("group_id", group_id);
  }
};

struct AddOffsetsToTxnResponse {
  static constexpr ApiKey kKey = ApiKey::add_offsets_to_txn;
  static constexpr const char* kName = "AddOffsetsToTxnResponse";

  std::int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::none;
  template <class V>
  void visit(V& v) {
    v("throttle_time_ms", throttle_time_ms);
    v("error_code", error_code);
  }
};

struct EndTxnResponse;

// Version 5 means transaction version 2: the answer carries the epoch (and producer id) of the next transaction.
struct EndTxnRequest {
  static constexpr ApiKey kKey = ApiKey::end_txn;
  static constexpr const char* kName = "EndTxnRequest";
  using Response = EndTxnResponse;

  std::string transactional_id;
  std::int64_t producer_id = 0;
  std::int16_t producer_epoch = 0;
  bool committed = false;
  template <class V>
  void visit(V& v) {
    v("transactional_id", transactional_id);
    v("producer_id", producer_id);
    v("producer_epoch", producer_epoch);
    v("committed", committed);
  }
};

struct EndTxnResponse {
  static constexpr ApiKey kKey = ApiKey::end_txn;
  static constexpr const char* kName = "EndTxnResponse";

  std::int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::none;
  std::int64_t producer_id = -1;
  std::int16_t producer_epoch = -1;
  template <class V>
  void visit(V& v) {
    v("throttle_time_ms", throttle_time_ms);
    v("error_code", error_code);
    v("producer_id", producer_id, since(5));
    v("producer_epoch", producer_epoch, since(5));
  }
};

struct TxnOffsetCommitResponse;

// From version 3 on the group's generation and member fence it (KIP-447); version 5 means transaction version 2, where
// the group's coordinator adds its partition to the transaction itself.
struct TxnOffsetCommitRequest {
  static constexpr ApiKey kKey = ApiKey::txn_offset_commit;
  static constexpr const char* kName = "TxnOffsetCommitRequest";
  using Response = TxnOffsetCommitResponse;

  struct TxnOffsetCommitRequestPartition {
    std::int32_t partition_index = 0;
    std::int64_t committed_offset = 0;
    std::int32_t committed_leader_epoch = -1;
    std::optional<std::string> committed_metadata = std::string();
    template <class V>
    void visit(V& v) {
      v("partition_index", partition_index);
      v("committed_offset", committed_offset);
      v("committed_leader_epoch", committed_leader_epoch, since(2));
      v("committed_metadata", committed_metadata);
    }
  };
  struct TxnOffsetCommitRequestTopic {
    std::string name;
    std::vector<TxnOffsetCommitRequestPartition> partitions;
    Uuid topic_id;
    template <class V>
    void visit(V& v) {
      v("name", name, versions(0, 5));
      v("topic_id", topic_id, since(6));
      v("partitions", partitions);
    }
  };

  std::string transactional_id;
  std::string group_id;
  std::int64_t producer_id = 0;
  std::int16_t producer_epoch = 0;
  std::int32_t generation_id = -1;
  std::string member_id;
  std::optional<std::string> group_instance_id;
  std::vector<TxnOffsetCommitRequestTopic> topics;
  template <class V>
  void visit(V& v) {
    v("transactional_id", transactional_id);
    v("group_id", group_id);
    v("producer_id", producer_id);
    v("producer_epoch", producer_epoch);
    v("generation_id", generation_id, since(3));
    v("member_id", member_id, since(3));
    v("group_instance_id", group_instance_id, since(3));
    v("topics", topics);
  }
};

struct TxnOffsetCommitResponse {
  static constexpr ApiKey kKey = ApiKey::txn_offset_commit;
  static constexpr const char* kName = "TxnOffsetCommitResponse";

  struct TxnOffsetCommitResponsePartition {
    std::int32_t partition_index = 0;
    ErrorCode error_code = ErrorCode::none;
    template <class V>
    void visit(V& v) {
      v("partition_index", partition_index);
      v("error_code", error_code);
    }
  };
  struct TxnOffsetCommitResponseTopic {
    std::string name;
    std::vector<TxnOffsetCommitResponsePartition> partitions;
    Uuid topic_id;
    template <class V>
    void visit(V& v) {
      v("name", name, versions(0, 5));
      v("topic_id", topic_id, since(6));
      v("partitions", partitions);
    }
  };

  std::int32_t throttle_time_ms = 0;
  std::vector<TxnOffsetCommitResponseTopic> topics;
  template <class V>
  void visit(V& v) {
    v("throttle_time_ms", throttle_time_ms);
    v("topics", topics);
  }
};

}  // namespace ordeal::wire
