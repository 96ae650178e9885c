// DescribeShareGroupOffsets (key 90), AlterShareGroupOffsets (91) and DeleteShareGroupOffsets (92).
#pragma once

#include <optional>

#include "broker/base/types.h"
#include "broker/wire/error_codes.h"
#include "broker/wire/message.h"

namespace ordeal::wire {

struct DescribeShareGroupOffsetsResponse;

struct DescribeShareGroupOffsetsRequest {
  static constexpr ApiKey kKey = ApiKey::describe_share_group_offsets;
  static constexpr const char* kName = "DescribeShareGroupOffsetsRequest";
  using Response = DescribeShareGroupOffsetsResponse;

  struct Topic {
    std::string topic_name;
    std::vector<std::int32_t> partitions;
    template <class V>
    void visit(V& v) {
      v("topic_name", topic_name);
      v("partitions", partitions);
    }
  };
  struct Group {
    std::string group_id;
    std::optional<std::vector<Topic>> topics;  // null: all
    template <class V>
    void visit(V& v) {
      v("group_id", group_id);
      v("topics", topics);
    }
  };

  std::vector<Group> groups;
  template <class V>
  void visit(V& v) {
    v("groups", groups);
  }
};

struct DescribeShareGroupOffsetsResponse {
  static constexpr ApiKey kKey = ApiKey::describe_share_group_offsets;
  static constexpr const char* kName = "DescribeShareGroupOffsetsResponse";

  struct Partition {
    std::int32_t partition_index = 0;
    std::int64_t start_offset = 0;
    std::int32_t leader_epoch = 0;
    std::int64_t lag = -1;
    ErrorCode error_code = ErrorCode::none;
    std::optional<std::string> error_message;
    template <class V>
    void visit(V& v) {
      v("partition_index", partition_index);
      v("start_offset", start_offset);
      v("leader_epoch", leader_epoch);
      v("lag", lag, since(1));
      v("error_code", error_code);
      v("error_message", error_message);
    }
  };
  struct Topic {
    std::string topic_name;
    Uuid topic_id;
    std::vector<Partition> partitions;
    template <class V>
    void visit(V& v) {
      v("topic_name", topic_name);
      v("topic_id", topic_id);
      v("partitions", partitions);
    }
  };
  struct Group {
    std::string group_id;
    std::vector<Topic> topics;
    ErrorCode error_code = ErrorCode::none;
    std::optional<std::string> error_message;
    template <class V>
    void visit(V& v) {
      v("group_id", group_id);
      v("topics", topics);
      v("error_code", error_code);
      v("error_message", error_message);
    }
  };

  std::int32_t throttle_time_ms = 0;
  std::vector<Group> groups;
  template <class V>
  void visit(V& v) {
    v("throttle_time_ms", throttle_time_ms);
    v("groups", groups);
  }
};

struct AlterShareGroupOffsetsResponse;

struct AlterShareGroupOffsetsRequest {
  static constexpr ApiKey kKey = ApiKey::alter_share_group_offsets;
  static constexpr const char* kName = "AlterShareGroupOffsetsRequest";
  using Response = AlterShareGroupOffsetsResponse;

  struct Partition {
    std::int32_t partition_index = 0;
    std::int64_t start_offset = 0;
    template <class V>
    void visit(V& v) {
      v("partition_index", partition_index);
      v("start_offset", start_offset);
    }
  };
  struct Topic {
    std::string topic_name;
    std::vector<Partition> partitions;
    template <class V>
    void visit(V& v) {
      v("topic_name", topic_name);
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

struct AlterShareGroupOffsetsResponse {
  static constexpr ApiKey kKey = ApiKey::alter_share_group_offsets;
  static constexpr const char* kName = "AlterShareGroupOffsetsResponse";

  struct Partition {
    std::int32_t partition_index = 0;
    ErrorCode error_code = ErrorCode::none;
    std::optional<std::string> error_message;
    template <class V>
    void visit(V& v) {
      v("partition_index", partition_index);
      v("error_code", error_code);
      v("error_message", error_message);
    }
  };
  struct Topic {
    std::string topic_name;
    Uuid topic_id;
    std::vector<Partition> partitions;
    template <class V>
    void visit(V& v) {
      v("topic_name", topic_name);
      v("topic_id", topic_id);
      v("partitions", partitions);
    }
  };

  std::int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::none;
  std::optional<std::string> error_message;
  std::vector<Topic> responses;
  template <class V>
  void visit(V& v) {
    v("throttle_time_ms", throttle_time_ms);
    v("error_code", error_code);
    v("error_message", error_message);
    v("responses", responses);
  }
};

struct DeleteShareGroupOffsetsResponse;

struct DeleteShareGroupOffsetsRequest {
  static constexpr ApiKey kKey = ApiKey::delete_share_group_offsets;
  static constexpr const char* kName = "DeleteShareGroupOffsetsRequest";
  using Response = DeleteShareGroupOffsetsResponse;

  struct Topic {
    std::string topic_name;
    template <class V>
    void visit(V& v) {
      v("topic_name", topic_name);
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

struct DeleteShareGroupOffsetsResponse {
  static constexpr ApiKey kKey = ApiKey::delete_share_group_offsets;
  static constexpr const char* kName = "DeleteShareGroupOffsetsResponse";

  struct Topic {
    std::string topic_name;
    Uuid topic_id;
    ErrorCode error_code = ErrorCode::none;
    std::optional<std::string> error_message;
    template <class V>
    void visit(V& v) {
      v("topic_name", topic_name);
      v("topic_id", topic_id);
      v("error_code", error_code);
      v("error_message", error_message);
    }
  };

  std::int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::none;
  std::optional<std::string> error_message;
  std::vector<Topic> responses;
  template <class V>
  void visit(V& v) {
    v("throttle_time_ms", throttle_time_ms);
    v("error_code", error_code);
    v("error_message", error_message);
    v("responses", responses);
  }
};

}  // namespace ordeal::wire
