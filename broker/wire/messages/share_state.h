// ReadShareGroupState (key 84) and WriteShareGroupState (85), by which a leader persists share-partition state.
#pragma once

#include <optional>

#include "broker/base/types.h"
#include "broker/wire/error_codes.h"
#include "broker/wire/message.h"

namespace ordeal::wire {

enum class DeliveryState : std::int8_t { available = 0, acquired = 1, acknowledged = 2, archived = 4 };

struct ShareStateBatch {
  std::int64_t first_offset = 0;
  std::int64_t last_offset = 0;
  DeliveryState delivery_state = DeliveryState::available;
  std::int16_t delivery_count = 0;
  bool operator==(const ShareStateBatch&) const = default;
  template <class V>
  void visit(V& v) {
    v("first_offset", first_offset);
    v("last_offset", last_offset);
    v("delivery_state", delivery_state);
    v("delivery_count", delivery_count);
  }
};

struct ReadShareGroupStateResponse;

struct ReadShareGroupStateRequest {
  static constexpr ApiKey kKey = ApiKey::read_share_group_state;
  static constexpr const char* kName = "ReadShareGroupStateRequest";
  using Response = ReadShareGroupStateResponse;

  struct Partition {
    std::int32_t partition = 0;
    std::int32_t leader_epoch = 0;
    template <class V>
    void visit(V& v) {
      v("partition", partition);
      v("leader_epoch", leader_epoch);
    }
  };
  struct Topic {
    Uuid topic_id;
    std::vector<Partition> partitions;
    template <class V>
    void visit(V& v) {
      v("topic_id", topic_id);
      v("partitions", partitions);
    }
  };

  std::string group_id;
  std::vector<Topic> topics;
  template <class V>
  void visit(V& v) {
    v("group_id", group_id);
    v("topics", topics);
  }
};

struct ReadShareGroupStateResponse {
  static constexpr ApiKey kKey = ApiKey::read_share_group_state;
  static constexpr const char* kName = "ReadShareGroupStateResponse";

  struct Partition {
    std::int32_t partition = 0;
    ErrorCode error_code = ErrorCode::none;
    std::optional<std::string> error_message;
    std::int32_t state_epoch = 0;
    std::int64_t start_offset = 0;
    std::vector<ShareStateBatch> state_batches;
    template <class V>
    void visit(V& v) {
      v("partition", partition);
      v("error_code", error_code);
      v("error_message", error_message);
      v("state_epoch", state_epoch);
      v("start_offset", start_offset);
      v("state_batches", state_batches);
    }
  };
  struct Topic {
    Uuid topic_id;
    std::vector<Partition> partitions;
    template <class V>
    void visit(V& v) {
      v("topic_id", topic_id);
      v("partitions", partitions);
    }
  };

  std::vector<Topic> results;
  template <class V>
  void visit(V& v) {
    v("results", results);
  }
};

struct WriteShareGroupStateResponse;

struct WriteShareGroupStateRequest {
  static constexpr ApiKey kKey = ApiKey::write_share_group_state;
  static constexpr const char* kName = "WriteShareGroupStateRequest";
  using Response = WriteShareGroupStateResponse;

  struct Partition {
    std::int32_t partition = 0;
    std::int32_t state_epoch = 0;
    std::int32_t leader_epoch = 0;
    std::int64_t start_offset = 0;
    std::int32_t delivery_complete_count = -1;
    std::vector<ShareStateBatch> state_batches;
    template <class V>
    void visit(V& v) {
      v("partition", partition);
      v("state_epoch", state_epoch);
      v("leader_epoch", leader_epoch);
      v("start_offset", start_offset);
      v("delivery_complete_count", delivery_complete_count, since(1));
      v("state_batches", state_batches);
    }
  };
  struct Topic {
    Uuid topic_id;
    std::vector<Partition> partitions;
    template <class V>
    void visit(V& v) {
      v("topic_id", topic_id);
      v("partitions", partitions);
    }
  };

  std::string group_id;
  std::vector<Topic> topics;
  template <class V>
  void visit(V& v) {
    v("group_id", group_id);
    v("topics", topics);
  }
};

struct WriteShareGroupStateResponse {
  static constexpr ApiKey kKey = ApiKey::write_share_group_state;
  static constexpr const char* kName = "WriteShareGroupStateResponse";

  struct Partition {
    std::int32_t partition = 0;
    ErrorCode error_code = ErrorCode::none;
    std::optional<std::string> error_message;
    template <class V>
    void visit(V& v) {
      v("partition", partition);
      v("error_code", error_code);
      v("error_message", error_message);
    }
  };
  struct Topic {
    Uuid topic_id;
    std::vector<Partition> partitions;
    template <class V>
    void visit(V& v) {
      v("topic_id", topic_id);
      v("partitions", partitions);
    }
  };

  std::vector<Topic> results;
  template <class V>
  void visit(V& v) {
    v("results", results);
  }
};

}  // namespace ordeal::wire
