// One pretended coordinator of a group whose only member is ours, for tests of the native client.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/wire/messages/group_offsets.h"
#include "workloads/client/native/fake_broker_test.h"
#include "workloads/client/native/group.h"

namespace ordeal::client::testing {

// A coordinator of one group whose only member is ours. Errors are taken from the front of the scripts.
class FakeGroup {
 public:
  explicit FakeGroup(FakeBroker& broker) : broker_(broker) {
    broker.on<wire::JoinGroupRequest>([this](const auto& request, std::int16_t) { return join(request); });
    broker.on<wire::SyncGroupRequest>([this](const auto& request, std::int16_t) { return sync(request); });
    broker.on<wire::HeartbeatRequest>([this](const auto& request, std::int16_t) {
      ++heartbeats;
      wire::HeartbeatResponse response;
      response.error_code = next(heartbeat_errors);
      if (response.error_code == wire::ErrorCode::none && request.generation_id != generation) {
        response.error_code = wire::ErrorCode::illegal_generation;
      }
      return response;
    });
    broker.on<wire::LeaveGroupRequest>([this](const auto& request, std::int16_t) {
      broker_.asked.push_back("Leave " + request.members.at(0).member_id);
      return wire::LeaveGroupResponse{};
    });
    broker.on<wire::OffsetCommitRequest>([this](const auto& request, std::int16_t) { return commit(request); });
    broker.on<wire::OffsetFetchRequest>([this](const auto& request, std::int16_t) { return fetch(request); });
  }

  std::int32_t generation = 0;
  int heartbeats = 0;
  std::deque<wire::ErrorCode> join_errors, sync_errors, heartbeat_errors, commit_errors, fetch_errors;
  std::map<TopicPartition, CommittedOffset> committed;
  std::optional<std::vector<TopicPartition>> given;  // instead of what the member assigned itself
  Subscription subscription;                         // as last joined with

 private:
  static wire::ErrorCode next(std::deque<wire::ErrorCode>& errors) {
    if (errors.empty()) return wire::ErrorCode::none;
    const wire::ErrorCode error = errors.front();
    errors.pop_front();
    return error;
  }
  wire::JoinGroupResponse join(const wire::JoinGroupRequest& request) {
    broker_.asked.push_back("Join " + request.member_id);
    wire::JoinGroupResponse response;
    response.error_code = next(join_errors);
    if (response.error_code == wire::ErrorCode::none && request.member_id.empty() && !request.group_instance_id) {
      response.error_code = wire::ErrorCode::member_id_required;
      response.member_id = fmt::format("m{}", ++members_);
    }
    if (response.error_code != wire::ErrorCode::none) return response;
    const auto read = wire::decode_subscription(request.protocols.at(0).metadata.view);
    REQUIRE(read.has_value());
    subscription = *read;
    response.generation_id = ++generation;
    response.protocol_type = "consumer";
    response.protocol_name = request.protocols.at(0).name;
    response.member_id = request.member_id.empty() ? "static" : request.member_id;
    response.leader = response.member_id;
    auto& self = response.members.emplace_back();
    self.member_id = response.member_id;
    self.metadata = request.protocols.at(0).metadata;
    return response;
  }
  wire::SyncGroupResponse sync(const wire::SyncGroupRequest& request) {
    wire::SyncGroupResponse response;
    response.error_code = next(sync_errors);
    if (response.error_code != wire::ErrorCode::none) return response;
    CHECK(request.generation_id == generation);
    response.assignment = request.assignments.at(0).assignment;
    if (given) {
      Assignment other;
      other.partitions = *given;
      response.assignment = Slice::own(encode_assignment(other));
    }
    return response;
  }
  wire::OffsetCommitResponse commit(const wire::OffsetCommitRequest& request) {
    wire::ErrorCode error = next(commit_errors);
    if (error == wire::ErrorCode::none && request.generation_id_or_member_epoch != generation) {
      error = wire::ErrorCode::illegal_generation;
    }
    wire::OffsetCommitResponse response;
    for (const auto& topic : request.topics) {
      auto& answered = response.topics.emplace_back();
      answered.name = topic.name;
      for (const auto& partition : topic.partitions) {
        answered.partitions.push_back({partition.partition_index, error});
        if (error == wire::ErrorCode::none) {
          committed[{topic.name, partition.partition_index}] = {partition.committed_offset,
                                                                partition.committed_leader_epoch};
        }
      }
    }
    return response;
  }
  wire::OffsetFetchResponse fetch(const wire::OffsetFetchRequest& request) {
    broker_.asked.push_back("OffsetFetch");
    wire::OffsetFetchResponse response;
    response.error_code = next(fetch_errors);
    for (const auto& topic : *request.topics) {
      auto& answered = response.topics.emplace_back();
      answered.name = topic.name;
      for (const PartitionId p : topic.partition_indexes) {
        auto& row = answered.partitions.emplace_back();
        row.partition_index = p;
        const auto known = committed.find({topic.name, p});
        if (known == committed.end()) continue;
        row.committed_offset = known->second.offset;
        row.committed_leader_epoch = known->second.leader_epoch;
      }
    }
    return response;
  }

  FakeBroker& broker_;
  int members_ = 0;
};

}  // namespace ordeal::client::testing
