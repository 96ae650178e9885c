// The handlers, one file per API family. Each takes the services, the call and a decoded request, which is
// authorized. The call outlives the handler. It returns what to encode at the same version.
#pragma once

#include <optional>
#include <string>

#include "broker/server/call.h"
#include "broker/server/offered_apis.h"
#include "broker/server/services.h"
#include "broker/wire/messages/alter_configs.h"
#include "broker/wire/messages/api_versions.h"
#include "broker/wire/messages/configs.h"
#include "broker/wire/messages/elections.h"
#include "broker/wire/messages/features.h"
#include "broker/wire/messages/fetch.h"
#include "broker/wire/messages/log_dirs.h"
#include "broker/wire/messages/metadata.h"
#include "broker/wire/messages/offsets.h"
#include "broker/wire/messages/partitions.h"
#include "broker/wire/messages/produce.h"
#include "broker/wire/messages/producer_id.h"
#include "broker/wire/messages/quorum.h"
#include "broker/wire/messages/reassignments.h"
#include "broker/wire/messages/records.h"
#include "broker/wire/messages/topic_partitions.h"
#include "broker/wire/messages/topics.h"
#include "broker/wire/messages/txn_admin.h"
#include "broker/wire/messages/txn_markers.h"
#include "broker/wire/messages/voters.h"

namespace ordeal::server {

// Authorization removes those that are denied. The bits of all operations (AclOperation codes) on a cluster, a topic.
inline constexpr std::int32_t kClusterOperations = 1 << 5 | 1 << 7 | 1 << 8 | 1 << 9 | 1 << 10 | 1 << 11 | 1 << 12;
inline constexpr std::int32_t kTopicOperations =
    1 << 3 | 1 << 4 | 1 << 5 | 1 << 6 | 1 << 7 | 1 << 8 | 1 << 10 | 1 << 11;

wire::ApiVersionsResponse api_versions(const Services& services, const Call& call,
                                       const wire::ApiVersionsRequest& request);
// The body is to be encoded at version 0, whatever was asked for.
wire::ApiVersionsResponse api_versions_unsupported(const KafkaRelease* release);

// The leader in the image, or kNoNode if that is this broker and it would still reject requests.
NodeId served_leader(const Services& services, const meta::TopicImage& topic, PartitionId index);
env::Task<wire::MetadataResponse> metadata(Services& services, const Call& call, wire::MetadataRequest request);
wire::DescribeClusterResponse describe_cluster(const Services& services, const Call& call,
                                               const wire::DescribeClusterRequest& request);
env::Task<wire::FindCoordinatorResponse> find_coordinator(Services& services, const Call& call,
                                                          wire::FindCoordinatorRequest request);

env::Task<wire::ProduceResponse> produce(Services& services, const Call& call, wire::ProduceRequest request);
// The control batches of transactions that end.
env::Task<wire::WriteTxnMarkersResponse> write_txn_markers(Services& services, const Call& call,
                                                           wire::WriteTxnMarkersRequest request);
wire::DescribeProducersResponse describe_producers(const Services& services, const Call& call,
                                                   const wire::DescribeProducersRequest& request);
env::Task<wire::FetchResponse> fetch(Services& services, const Call& call, wire::FetchRequest request);
env::Task<wire::ListOffsetsResponse> list_offsets(Services& services, const Call& call,
                                                  wire::ListOffsetsRequest request);
env::Task<wire::OffsetForLeaderEpochResponse> offset_for_leader_epoch(Services& services, const Call& call,
                                                                      wire::OffsetForLeaderEpochRequest request);

env::Task<wire::CreateTopicsResponse> create_topics(Services& services, const Call& call,
                                                    wire::CreateTopicsRequest request);
env::Task<wire::CreatePartitionsResponse> create_partitions(Services& services, const Call& call,
                                                            wire::CreatePartitionsRequest request);
env::Task<wire::DeleteRecordsResponse> delete_records(Services& services, const Call& call,
                                                      wire::DeleteRecordsRequest request);
env::Task<wire::DeleteTopicsResponse> delete_topics(Services& services, const Call& call,
                                                    wire::DeleteTopicsRequest request);
env::Task<wire::InitProducerIdResponse> init_producer_id(Services& services, const Call& call,
                                                         wire::InitProducerIdRequest request);
// Kafka's number for where a value of a resource of this type comes from.
std::int8_t source_of(ConfigOrigin origin, std::int8_t resource_type);
wire::DescribeConfigsResponse describe_configs(const Services& services, const Call& call,
                                               const wire::DescribeConfigsRequest& request);
env::Task<wire::AlterConfigsResponse> alter_configs(Services& services, const Call& call,
                                                    wire::AlterConfigsRequest request);
wire::ListConfigResourcesResponse list_config_resources(const Services& services, const Call& call,
                                                        const wire::ListConfigResourcesRequest& request);
wire::DescribeTopicPartitionsResponse describe_topic_partitions(const Services& services, const Call& call,
                                                                const wire::DescribeTopicPartitionsRequest& request);
void describe_features(const BrokerConfig& config, const Call& call, wire::ApiVersionsResponse& response);
wire::UpdateFeaturesResponse update_features(const Services& services, const Call& call,
                                             const wire::UpdateFeaturesRequest& request);
env::Task<wire::UnregisterBrokerResponse> unregister_broker(Services& services, const Call& call,
                                                            wire::UnregisterBrokerRequest request);
env::Task<wire::IncrementalAlterConfigsResponse> incremental_alter_configs(
    Services& services, const Call& call, wire::IncrementalAlterConfigsRequest request);
env::Task<wire::ElectLeadersResponse> elect_leaders(Services& services, const Call& call,
                                                    wire::ElectLeadersRequest request);
env::Task<wire::DescribeQuorumResponse> describe_quorum(Services& services, const Call& call,
                                                        wire::DescribeQuorumRequest request);
env::Task<wire::AddRaftVoterResponse> add_raft_voter(Services& services, const Call& call,
                                                     wire::AddRaftVoterRequest request);
env::Task<wire::RemoveRaftVoterResponse> remove_raft_voter(Services& services, const Call& call,
                                                           wire::RemoveRaftVoterRequest request);
wire::DescribeLogDirsResponse describe_log_dirs(const Services& services, const Call& call,
                                                const wire::DescribeLogDirsRequest& request);
env::Task<wire::AlterPartitionReassignmentsResponse> alter_partition_reassignments(
    Services& services, const Call& call, wire::AlterPartitionReassignmentsRequest request);
env::Task<wire::ListPartitionReassignmentsResponse> list_partition_reassignments(
    Services& services, const Call& call, wire::ListPartitionReassignmentsRequest request);
wire::AlterReplicaLogDirsResponse alter_replica_log_dirs(const Services& services, const Call& call,
                                                         const wire::AlterReplicaLogDirsRequest& request);

// ---- Shared by several families.

// Kafka's rule: 1 to 249 letters, digits, '.', '_' and '-', but neither "." nor "..".
bool valid_topic_name(std::string_view name);
// The endpoints of those leaders that a response names, as `listener` reaches them (KIP-951).
std::vector<wire::NodeEndpoint> endpoints_of(const Services& services, const std::string& listener,
                                             const std::set<NodeId>& nodes);
// Why the call as a whole has no answer; nullopt when the controller gave one.
struct ControllerFailure {
  wire::ErrorCode code;
  std::string text;
};
std::optional<ControllerFailure> failure_of(const Result<meta::ControllerResponse>& response);
// Durability is the broker's, not a topic's: a topic that asks for another one must not be told that it has it.
std::optional<std::string> other_durability(const Services& services, const std::string& name,
                                            const std::optional<std::string>& value);
// Waits until the local image has (or no longer has) the topic; false when the deadline passed first.
env::Task<bool> wait_for_topic(Services& services, std::string name, bool present, Instant deadline);

}  // namespace ordeal::server
