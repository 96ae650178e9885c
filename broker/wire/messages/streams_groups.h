// StreamsGroupHeartbeat (key 88) and StreamsGroupDescribe (89), for the groups of Kafka Streams (KIP-1071).
#pragma once

#include "broker/wire/messages/consumer_groups.h"

namespace ordeal::wire {

struct KeyValue {
  std::string key;
  std::string value;
  auto operator<=>(const KeyValue&) const = default;
  template <class V>
  void visit(V& v) {
    v("key", key);
    v("value", value);
  }
};

struct InternalTopic {
  std::string name;
  std::int32_t partitions = 0;          // 0: the coordinator decides
  std::int16_t replication_factor = 0;  // 0: the default
  std::vector<KeyValue> topic_configs;
  bool operator==(const InternalTopic&) const = default;
  template <class V>
  void visit(V& v) {
    v("name", name);
    v("partitions", partitions);
    v("replication_factor", replication_factor);
    v("topic_configs", topic_configs);
  }
};

// Topics that need the same number of partitions, as indexes into the lists of their subtopology.
struct CopartitionGroup {
  std::vector<std::int16_t> source_topics;
  std::vector<std::int16_t> source_topic_regex;
  std::vector<std::int16_t> repartition_source_topics;
  bool operator==(const CopartitionGroup&) const = default;
  template <class V>
  void visit(V& v) {
    v("source_topics", source_topics);
    v("source_topic_regex", source_topic_regex);
    v("repartition_source_topics", repartition_source_topics);
  }
};

struct Subtopology {
  std::string subtopology_id;
  std::vector<std::string> source_topics;
  std::vector<std::string> source_topic_regex;
  std::vector<InternalTopic> state_changelog_topics;
  std::vector<std::string> repartition_sink_topics;
  std::vector<InternalTopic> repartition_source_topics;
  std::vector<CopartitionGroup> copartition_groups;
  bool operator==(const Subtopology&) const = default;
  template <class V>
  void visit(V& v) {
    v("subtopology_id", subtopology_id);
    v("source_topics", source_topics);
    v("source_topic_regex", source_topic_regex);
    v("state_changelog_topics", state_changelog_topics);
    v("repartition_sink_topics", repartition_sink_topics);
    v("repartition_source_topics", repartition_source_topics);
    v("copartition_groups", copartition_groups);
  }
};

struct StreamsTopology {
  std::int32_t epoch = 0;
  std::vector<Subtopology> subtopologies;
  bool operator==(const StreamsTopology&) const = default;
  template <class V>
  void visit(V& v) {
    v("epoch", epoch);
    v("subtopologies", subtopologies);
  }
};

struct TaskIds {
  std::string subtopology_id;
  std::vector<std::int32_t> partitions;
  bool operator==(const TaskIds&) const = default;
  template <class V>
  void visit(V& v) {
    v("subtopology_id", subtopology_id);
    v("partitions", partitions);
  }
};

struct TaskOffset {
  std::string subtopology_id;
  std::int32_t partition = 0;
  std::int64_t offset = 0;
  template <class V>
  void visit(V& v) {
    v("subtopology_id", subtopology_id);
    v("partition", partition);
    v("offset", offset);
  }
};

// Where an instance serves interactive queries.
struct UserEndpoint {
  std::string host;
  std::uint16_t port = 0;
  bool operator==(const UserEndpoint&) const = default;
  template <class V>
  void visit(V& v) {
    v("host", host);
    v("port", port);
  }
};

struct StreamsStatus {
  enum class Code : std::int8_t {
    stale_topology,
    missing_source_topics,
    incorrectly_partitioned_topics,
    missing_internal_topics,
    shutdown_application,
    assignment_delayed,
    missing_client_tags,  // from version 1 on
  };
  Code status_code = Code::stale_topology;
  std::string status_detail;
  template <class V>
  void visit(V& v) {
    v("status_code", status_code);
    v("status_detail", status_detail);
  }
};

struct StreamsGroupHeartbeatResponse;

// A null field, or a timeout of -1, means that the value is unchanged since the last heartbeat.
struct StreamsGroupHeartbeatRequest {
  static constexpr ApiKey kKey = ApiKey::streams_group_heartbeat;
  static constexpr const char* kName = "StreamsGroupHeartbeatRequest";
  using Response = StreamsGroupHeartbeatResponse;

  std::string group_id;
  std::string member_id;
  std::int32_t member_epoch = kJoinEpoch;
  std::int32_t endpoint_information_epoch = 0;
  std::optional<std::string> instance_id;
  std::optional<std::string> rack_id;
  std::int32_t rebalance_timeout_ms = -1;
  std::optional<StreamsTopology> topology;  // only when it joins
  std::optional<std::vector<TaskIds>> active_tasks;
  std::optional<std::vector<TaskIds>> standby_tasks;
  std::optional<std::vector<TaskIds>> warmup_tasks;
  std::optional<std::string> process_id;
  std::optional<UserEndpoint> user_endpoint;
  std::optional<std::vector<KeyValue>> client_tags;
  std::optional<std::vector<TaskOffset>> task_offsets;
  std::optional<std::vector<TaskOffset>> task_end_offsets;
  bool shutdown_application = false;
  template <class V>
  void visit(V& v) {
    v("group_id", group_id);
    v("member_id", member_id);
    v("member_epoch", member_epoch);
    v("endpoint_information_epoch", endpoint_information_epoch);
    v("instance_id", instance_id);
    v("rack_id", rack_id);
    v("rebalance_timeout_ms", rebalance_timeout_ms);
    v("topology", topology);
    v("active_tasks", active_tasks);
    v("standby_tasks", standby_tasks);
    v("warmup_tasks", warmup_tasks);
    v("process_id", process_id);
    v("user_endpoint", user_endpoint);
    v("client_tags", client_tags);
    v("task_offsets", task_offsets);
    v("task_end_offsets", task_end_offsets);
    v("shutdown_application", shutdown_application);
  }
};

struct StreamsGroupHeartbeatResponse {
  static constexpr ApiKey kKey = ApiKey::streams_group_heartbeat;
  static constexpr const char* kName = "StreamsGroupHeartbeatResponse";

  struct TopicPartitions {
    std::string topic;
    std::vector<std::int32_t> partitions;
    template <class V>
    void visit(V& v) {
      v("topic", topic);
      v("partitions", partitions);
    }
  };
  struct EndpointPartitions {
    UserEndpoint user_endpoint;
    std::vector<TopicPartitions> active_partitions;
    std::vector<TopicPartitions> standby_partitions;
    template <class V>
    void visit(V& v) {
      v("user_endpoint", user_endpoint);
      v("active_partitions", active_partitions);
      v("standby_partitions", standby_partitions);
    }
  };

  std::int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::none;
  std::optional<std::string> error_message;
  std::string member_id;
  std::int32_t member_epoch = 0;
  std::int32_t heartbeat_interval_ms = 0;
  std::int32_t acceptable_recovery_lag_legacy = 0;
  std::int32_t task_offset_interval_ms = 0;
  std::int64_t acceptable_recovery_lag = -1;
  std::optional<std::vector<StreamsStatus>> status = std::vector<StreamsStatus>{};
  std::optional<std::vector<TaskIds>> active_tasks;  // null: unchanged
  std::optional<std::vector<TaskIds>> standby_tasks;
  std::optional<std::vector<TaskIds>> warmup_tasks;
  bool topology_description_required = false;
  std::int32_t endpoint_information_epoch = 0;
  std::optional<std::vector<EndpointPartitions>> partitions_by_user_endpoint;  // null: unchanged
  template <class V>
  void visit(V& v) {
    v("throttle_time_ms", throttle_time_ms);
    v("error_code", error_code);
    v("error_message", error_message);
    v("member_id", member_id);
    v("member_epoch", member_epoch);
    v("heartbeat_interval_ms", heartbeat_interval_ms);
    v("acceptable_recovery_lag_legacy", acceptable_recovery_lag_legacy, versions(0, 0));
    v("task_offset_interval_ms", task_offset_interval_ms);
    v("acceptable_recovery_lag", acceptable_recovery_lag, since(1));
    v("status", status);
    v("active_tasks", active_tasks);
    v("standby_tasks", standby_tasks);
    v("warmup_tasks", warmup_tasks);
    v("topology_description_required", topology_description_required, since(1));
    v("endpoint_information_epoch", endpoint_information_epoch);
    v("partitions_by_user_endpoint", partitions_by_user_endpoint);
  }
};

struct DescribedSubtopology {
  std::string subtopology_id;
  std::vector<std::string> source_topics;
  std::vector<std::string> repartition_sink_topics;
  std::vector<InternalTopic> state_changelog_topics;
  std::vector<InternalTopic> repartition_source_topics;
  template <class V>
  void visit(V& v) {
    v("subtopology_id", subtopology_id);
    v("source_topics", source_topics);
    v("repartition_sink_topics", repartition_sink_topics);
    v("state_changelog_topics", state_changelog_topics);
    v("repartition_source_topics", repartition_source_topics);
  }
};

struct DescribedTopology {
  std::int32_t epoch = 0;
  std::optional<std::vector<DescribedSubtopology>> subtopologies;
  template <class V>
  void visit(V& v) {
    v("epoch", epoch);
    v("subtopologies", subtopologies);
  }
};

struct StreamsGroupDescribeResponse;

struct StreamsGroupDescribeRequest {
  static constexpr ApiKey kKey = ApiKey::streams_group_describe;
  static constexpr const char* kName = "StreamsGroupDescribeRequest";
  using Response = StreamsGroupDescribeResponse;

  std::vector<std::string> group_ids;
  bool include_authorized_operations = false;
  bool include_topology_description = false;
  template <class V>
  void visit(V& v) {
    v("group_ids", group_ids);
    v("include_authorized_operations", include_authorized_operations);
    v("include_topology_description", include_topology_description, since(1));
  }
};

struct StreamsGroupDescribeResponse {
  static constexpr ApiKey kKey = ApiKey::streams_group_describe;
  static constexpr const char* kName = "StreamsGroupDescribeResponse";

  struct Assignment {
    std::vector<TaskIds> active_tasks;
    std::vector<TaskIds> standby_tasks;
    std::vector<TaskIds> warmup_tasks;
    template <class V>
    void visit(V& v) {
      v("active_tasks", active_tasks);
      v("standby_tasks", standby_tasks);
      v("warmup_tasks", warmup_tasks);
    }
  };
  struct Member {
    std::string member_id;
    std::int32_t member_epoch = 0;
    std::optional<std::string> instance_id;
    std::optional<std::string> rack_id;
    std::string client_id;
    std::string client_host;
    std::int32_t topology_epoch = 0;
    std::string process_id;
    std::optional<UserEndpoint> user_endpoint;
    std::vector<KeyValue> client_tags;
    std::vector<TaskOffset> task_offsets;
    std::vector<TaskOffset> task_end_offsets;
    Assignment assignment;
    Assignment target_assignment;
    bool is_classic = false;
    template <class V>
    void visit(V& v) {
      v("member_id", member_id);
      v("member_epoch", member_epoch);
      v("instance_id", instance_id);
      v("rack_id", rack_id);
      v("client_id", client_id);
      v("client_host", client_host);
      v("topology_epoch", topology_epoch);
      v("process_id", process_id);
      v("user_endpoint", user_endpoint);
      v("client_tags", client_tags);
      v("task_offsets", task_offsets);
      v("task_end_offsets", task_end_offsets);
      v("assignment", assignment);
      v("target_assignment", target_assignment);
      v("is_classic", is_classic);
    }
  };
  // Only a broker with a plug-in stores these (KIP-1331), so the fields of one that is present are not defined here.
  struct TopologyDescription {
    template <class V>
    void visit(V& /*v*/) {}
  };
  enum class DescriptionStatus : std::int8_t { not_requested, not_stored };
  struct DescribedGroup {
    ErrorCode error_code = ErrorCode::none;
    std::optional<std::string> error_message;
    std::string group_id;
    std::string group_state;
    std::int32_t group_epoch = 0;
    std::int32_t assignment_epoch = 0;
    std::optional<DescribedTopology> topology;
    std::vector<Member> members;
    std::int32_t authorized_operations = std::numeric_limits<std::int32_t>::min();
    std::optional<TopologyDescription> topology_description;
    DescriptionStatus topology_description_status = DescriptionStatus::not_requested;
    std::optional<std::string> assignor_name;
    template <class V>
    void visit(V& v) {
      v("error_code", error_code);
      v("error_message", error_message);
      v("group_id", group_id);
      v("group_state", group_state);
      v("group_epoch", group_epoch);
      v("assignment_epoch", assignment_epoch);
      v("topology", topology);
      v("members", members);
      v("authorized_operations", authorized_operations);
      v("topology_description", topology_description, since(1));
      v("topology_description_status", topology_description_status, since(1));
      v("assignor_name", assignor_name, since(1));
    }
  };

  std::int32_t throttle_time_ms = 0;
  std::vector<DescribedGroup> groups;
  template <class V>
  void visit(V& v) {
    v("throttle_time_ms", throttle_time_ms);
    v("groups", groups);
  }
};

// The topics that a subtopology reads, writes or keeps its state in. Some may be repeated.
template <class AnySubtopology>
std::vector<std::string> topics_of(const AnySubtopology& subtopology) {
  std::vector<std::string> names = subtopology.source_topics;
  names.insert(names.end(), subtopology.repartition_sink_topics.begin(), subtopology.repartition_sink_topics.end());
  for (const auto* topics : {&subtopology.repartition_source_topics, &subtopology.state_changelog_topics})
    for (const InternalTopic& topic : *topics) names.push_back(topic.name);
  return names;
}

}  // namespace ordeal::wire
