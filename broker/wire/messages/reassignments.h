// AlterPartitionReassignments (45), ListPartitionReassignments (46) and AlterReplicaLogDirs (34).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/wire/error_codes.h"
#include "broker/wire/message.h"

namespace ordeal::wire {

struct AlterPartitionReassignmentsResponse;

struct AlterPartitionReassignmentsRequest {
  static constexpr ApiKey kKey = ApiKey::alter_partition_reassignments;
  static constexpr const char* kName = "AlterPartitionReassignmentsRequest";
  using Response = AlterPartitionReassignmentsResponse;

  struct Partition {
    std::int32_t partition_index = 0;
    std::optional<std::vector<std::int32_t>> replicas;  // null: cancel
    template <class V>
    void visit(V& v) {
      v("partition_index", partition_index);
      v("replicas", replicas);
    }
  };
  struct Topic {
    std::string name;
    std::vector<Partition> partitions;
    template <class V>
    void visit(V& v) {
      v("name", name);
      v("partitions", partitions);
    }
  };

  std::int32_t timeout_ms = 60000;
  bool allow_replication_factor_change = true;
  std::vector<Topic> topics;
  template <class V>
  void visit(V& v) {
    v("timeout_ms", timeout_ms);
    v("allow_replication_factor_change", allow_replication_factor_change, since(1));
    v("topics", topics);
  }
};

struct AlterPartitionReassignmentsResponse {
  static constexpr ApiKey kKey = ApiKey::alter_partition_reassignments;
  static constexpr const char* kName = "AlterPartitionReassignmentsResponse";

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
    std::string name;
    std::vector<Partition> partitions;
    template <class V>
    void visit(V& v) {
      v("name", name);
      v("partitions", partitions);
    }
  };

  std::int32_t throttle_time_ms = 0;
  bool allow_replication_factor_change = true;
  ErrorCode error_code = ErrorCode::none;
  std::optional<std::string> error_message;
  std::vector<Topic> responses;
  template <class V>
  void visit(V& v) {
    v("throttle_time_ms", throttle_time_ms);
    v("allow_replication_factor_change", allow_replication_factor_change, since(1));
    v("error_code", error_code);
    v("error_message", error_message);
    v("responses", responses);
  }
};

struct ListPartitionReassignmentsResponse;

struct ListPartitionReassignmentsRequest {
  static constexpr ApiKey kKey = ApiKey::list_partition_reassignments;
  static constexpr const char* kName = "ListPartitionReassignmentsRequest";
  using Response = ListPartitionReassignmentsResponse;

  struct Topic {
    std::string name;
    std::vector<std::int32_t> partition_indexes;
    template <class V>
    void visit(V& v) {
      v("name", name);
      v("partition_indexes", partition_indexes);
    }
  };

  std::int32_t timeout_ms = 60000;
  std::optional<std::vector<Topic>> topics;  // null: all
  template <class V>
  void visit(V& v) {
    v("timeout_ms", timeout_ms);
    v("topics", topics);
  }
};

struct ListPartitionReassignmentsResponse {
  static constexpr ApiKey kKey = ApiKey::list_partition_reassignments;
  static constexpr const char* kName = "ListPartitionReassignmentsResponse";

  struct Partition {
    std::int32_t partition_index = 0;
    std::vector<std::int32_t> replicas;
    std::vector<std::int32_t> adding_replicas;
    std::vector<std::int32_t> removing_replicas;
    template <class V>
    void visit(V& v) {
      v("partition_index", partition_index);
      v("replicas", replicas);
      v("adding_replicas", adding_replicas);
      v("removing_replicas", removing_replicas);
    }
  };
  struct Topic {
    std::string name;
    std::vector<Partition> partitions;
    template <class V>
    void visit(V& v) {
      v("name", name);
      v("partitions", partitions);
    }
  };

  std::int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::none;
  std::optional<std::string> error_message;
  std::vector<Topic> topics;
  template <class V>
  void visit(V& v) {
    v("throttle_time_ms", throttle_time_ms);
    v("error_code", error_code);
    v("error_message", error_message);
    v("topics", topics);
  }
};

struct AlterReplicaLogDirsResponse;

struct AlterReplicaLogDirsRequest {
  static constexpr ApiKey kKey = ApiKey::alter_replica_log_dirs;
  static constexpr const char* kName = "AlterReplicaLogDirsRequest";
  using Response = AlterReplicaLogDirsResponse;

  struct Topic {
    std::string name;
    std::vector<std::int32_t> partitions;
    template <class V>
    void visit(V& v) {
      v("name", name);
      v("partitions", partitions);
    }
  };
  struct Directory {
    std::string path;
    std::vector<Topic> topics;
    template <class V>
    void visit(V& v) {
      v("path", path);
      v("topics", topics);
    }
  };

  std::vector<Directory> dirs;
  template <class V>
  void visit(V& v) {
    v("dirs", dirs);
  }
};

struct AlterReplicaLogDirsResponse {
  static constexpr ApiKey kKey = ApiKey::alter_replica_log_dirs;
  static constexpr const char* kName = "AlterReplicaLogDirsResponse";

  struct Partition {
    std::int32_t partition_index = 0;
    ErrorCode error_code = ErrorCode::none;
    template <class V>
    void visit(V& v) {
      v("partition_index", partition_index);
      v("error_code", error_code);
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

  std::int32_t throttle_time_ms = 0;
  std::vector<Topic> results;
  template <class V>
  void visit(V& v) {
    v("throttle_time_ms", throttle_time_ms);
    v("results", results);
  }
};

}  // namespace ordeal::wire
