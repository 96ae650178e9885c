// The group coordinator of one broker: an async method for each request, on the shards of __consumer_offsets that this
// broker leads.
//
// A group that another broker coordinates is NOT_COORDINATOR. What is answered is committed. Requests that name topics
// by id are answered by id: the image handed in last tells which is which.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/config.h"
#include "broker/coord/group/group_shard.h"
#include "broker/coord/group/image_catalog.h"
#include "broker/coord/runtime.h"
#include "broker/env/env.h"
#include "broker/env/task.h"
#include "broker/meta/image.h"
#include "broker/mutation/mutation.h"

namespace ordeal::coord::group {

class GroupCoordinator {
 public:
  // Whether a producer's offsets may be appended to a partition of __consumer_offsets (KIP-890).
  struct Question {
    std::string transactional_id;
    ProducerId producer_id = kNoProducerId;
    ProducerEpoch producer_epoch = -1;
    TopicPartition at;
    std::int16_t version = 0;  // of TxnOffsetCommit; from 5 on asking also adds the partition to the transaction
  };
  struct Verdict {
    wire::ErrorCode error = wire::ErrorCode::none;
    std::uint64_t guard = 0;  // of the log; 0: the transaction is open there already
  };
  struct Wiring {
    std::function<env::Task<Verdict>(Question question, Instant deadline)> verify;  // empty: nobody is asked
    View::Storage view;                                                             // Runtime::Options::view
    std::function<meta::ImagePtr()> image;  // what clients are told; empty: the last one that partitions have followed
    std::function<env::Task<wire::ErrorCode>(TopicPartition)> confirm_leadership;  // empty: it is assumed
  };
  struct Client {
    std::int16_t version = 0;  // of the request
    std::string id;
    std::string host;  // "/10.0.0.1", as Kafka shows it
    std::function<bool(const std::string& topic)> may_read = {};  // empty if there is no restriction
  };

  // `env`, `log`, `config` and `switches` must outlive it; destroy it after stop() has returned.
  GroupCoordinator(env::Env& env, replica::LocalLog& log, const BrokerConfig& config,
                   const mutation::Switches& switches, Wiring wiring);
  ~GroupCoordinator();
  GroupCoordinator(const GroupCoordinator&) = delete;
  GroupCoordinator& operator=(const GroupCoordinator&) = delete;

  // Every image, after the partitions took the roles it gives.
  void on_image(meta::ImagePtr image);
  env::Task<> stop();
  Runtime& runtime() { return *runtime_; }

  env::Task<wire::JoinGroupResponse> join(wire::JoinGroupRequest request, Client client);
  env::Task<wire::SyncGroupResponse> sync(wire::SyncGroupRequest request);
  env::Task<wire::HeartbeatResponse> heartbeat(wire::HeartbeatRequest request);
  env::Task<wire::LeaveGroupResponse> leave(wire::LeaveGroupRequest request, std::int16_t version);

  env::Task<wire::ConsumerGroupHeartbeatResponse> consumer_heartbeat(wire::ConsumerGroupHeartbeatRequest request,
                                                                     Client client);
  env::Task<wire::ConsumerGroupDescribeResponse> describe_consumers(wire::ConsumerGroupDescribeRequest request);

  env::Task<StreamsResult> streams_heartbeat(wire::StreamsGroupHeartbeatRequest request, Client client);
  env::Task<wire::StreamsGroupDescribeResponse> describe_streams(wire::StreamsGroupDescribeRequest request);

  env::Task<wire::ShareGroupHeartbeatResponse> share_heartbeat(wire::ShareGroupHeartbeatRequest request, Client client);
  env::Task<wire::ShareGroupDescribeResponse> describe_shares(wire::ShareGroupDescribeRequest request);
  env::Task<wire::ReadShareGroupStateResponse> read_share_state(wire::ReadShareGroupStateRequest request);
  env::Task<wire::WriteShareGroupStateResponse> write_share_state(wire::WriteShareGroupStateRequest request);
  // As ShareGroups::offsets() has them.
  env::Task<wire::DescribeShareGroupOffsetsResponse::Group> share_offsets(wire::DescribeShareGroupOffsetsRequest::Group request);
  env::Task<wire::AlterShareGroupOffsetsResponse> alter_share_offsets(wire::AlterShareGroupOffsetsRequest request);
  env::Task<wire::DeleteShareGroupOffsetsResponse> delete_share_offsets(wire::DeleteShareGroupOffsetsRequest request);

  env::Task<wire::OffsetCommitResponse> commit(wire::OffsetCommitRequest request, std::int16_t version);
  env::Task<wire::TxnOffsetCommitResponse> commit_in_transaction(
      wire::TxnOffsetCommitRequest request, std::int16_t version);
  env::Task<wire::OffsetFetchResponse> fetch(wire::OffsetFetchRequest request, std::int16_t version);
  env::Task<wire::OffsetDeleteResponse> delete_offsets(wire::OffsetDeleteRequest request);

  env::Task<wire::DescribeGroupsResponse> describe(wire::DescribeGroupsRequest request, std::int16_t version);
  env::Task<wire::ListGroupsResponse> list(wire::ListGroupsRequest request);
  env::Task<wire::DeleteGroupsResponse> delete_groups(wire::DeleteGroupsRequest request);

 private:
  using Code = wire::ErrorCode;
  using FetchGroup = wire::OffsetFetchRequest::OffsetFetchRequestGroup;
  using FetchedGroup = wire::OffsetFetchResponse::OffsetFetchResponseGroup;

  // Without an authorizer everything is allowed: READ, DELETE, DESCRIBE, DESCRIBE_CONFIGS and ALTER_CONFIGS of a group.
  static constexpr std::int32_t kGroupOperations = 1 << 3 | 1 << 6 | 1 << 8 | 1 << 10 | 1 << 11;

  const char* why_not_served(Assigns assigns);  // nullptr: such groups are served
  template <class Request, class Described>
  env::Task<typename Request::Response> describe_each(Request request, Assigns assigns,
                                                      Described (GroupShard::*describe_one)(const std::string&) const);
  template <class Response>
  using ShareDecision = std::function<Response(ShareGroups&, Batch&, const Now&)>;
  template <class Response>
  env::Task<std::expected<Response, Code>> decide_share(std::string group_id, ShareDecision<Response> decision);
  env::Task<FetchedGroup> fetch_group(FetchGroup request, bool require_stable, bool by_id);
  // Topics that a client may have seen: partitions take a while to follow an image.
  meta::ImagePtr known_image() const { return image_ && wiring_.image ? wiring_.image() : image_; }

  env::Env& env_;
  const Wiring wiring_;
  meta::ImagePtr image_;
  ImageCatalog catalog_;
  std::unique_ptr<Runtime> runtime_;
};

// The answer to a read or write of share states that has that error for every partition.
template <class Request>
Request::Response each_refused(const Request& request, wire::ErrorCode code,
                               const std::optional<std::string>& why = std::nullopt) {
  typename Request::Response response;
  for (const auto& topic : request.topics) {
    auto& results = response.results.emplace_back(topic.topic_id).partitions;
    for (const auto& asked : topic.partitions) results.push_back({asked.partition, code, why});
  }
  return response;
}

}  // namespace ordeal::coord::group
