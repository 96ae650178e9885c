// Every message, for what must treat them all alike (tests, fuzzers).
#pragma once

#include "broker/wire/messages/alter_configs.h"
#include "broker/wire/messages/api_versions.h"
#include "broker/wire/messages/configs.h"
#include "broker/wire/messages/elections.h"
#include "broker/wire/messages/features.h"
#include "broker/wire/messages/fetch.h"
#include "broker/wire/messages/group_admin.h"
#include "broker/wire/messages/group_offsets.h"
#include "broker/wire/messages/groups.h"
#include "broker/wire/messages/log_dirs.h"
#include "broker/wire/messages/metadata.h"
#include "broker/wire/messages/offsets.h"
#include "broker/wire/messages/partitions.h"
#include "broker/wire/messages/produce.h"
#include "broker/wire/messages/producer_id.h"
#include "broker/wire/messages/quorum.h"
#include "broker/wire/messages/records.h"
#include "broker/wire/messages/topic_partitions.h"
#include "broker/wire/messages/topics.h"
#include "broker/wire/messages/transactions.h"
#include "broker/wire/messages/txn_admin.h"
#include "broker/wire/messages/txn_markers.h"
#include "broker/wire/messages/voters.h"

namespace ordeal::wire {

// Calls fn.operator()<Request>() for each request type; Request::Response is its answer.
template <class Fn>
void for_each_request(Fn&& fn) {
  fn.template operator()<ProduceRequest>();
  fn.template operator()<FetchRequest>();
  fn.template operator()<ListOffsetsRequest>();
  fn.template operator()<MetadataRequest>();
  fn.template operator()<OffsetCommitRequest>();
  fn.template operator()<OffsetFetchRequest>();
  fn.template operator()<FindCoordinatorRequest>();
  fn.template operator()<JoinGroupRequest>();
  fn.template operator()<HeartbeatRequest>();
  fn.template operator()<LeaveGroupRequest>();
  fn.template operator()<SyncGroupRequest>();
  fn.template operator()<DescribeGroupsRequest>();
  fn.template operator()<ListGroupsRequest>();
  fn.template operator()<ApiVersionsRequest>();
  fn.template operator()<CreateTopicsRequest>();
  fn.template operator()<DeleteTopicsRequest>();
  fn.template operator()<DeleteRecordsRequest>();
  fn.template operator()<InitProducerIdRequest>();
  fn.template operator()<OffsetForLeaderEpochRequest>();
  fn.template operator()<AddPartitionsToTxnRequest>();
  fn.template operator()<AddOffsetsToTxnRequest>();
  fn.template operator()<EndTxnRequest>();
  fn.template operator()<WriteTxnMarkersRequest>();
  fn.template operator()<TxnOffsetCommitRequest>();
  fn.template operator()<DescribeConfigsRequest>();
  fn.template operator()<DeleteGroupsRequest>();
  fn.template operator()<OffsetDeleteRequest>();
  fn.template operator()<DescribeLogDirsRequest>();
  fn.template operator()<CreatePartitionsRequest>();
  fn.template operator()<ElectLeadersRequest>();
  fn.template operator()<IncrementalAlterConfigsRequest>();
  fn.template operator()<DescribeQuorumRequest>();
  fn.template operator()<DescribeClusterRequest>();
  fn.template operator()<DescribeProducersRequest>();
  fn.template operator()<DescribeTransactionsRequest>();
  fn.template operator()<ListTransactionsRequest>();
  fn.template operator()<AlterConfigsRequest>();
  fn.template operator()<ListConfigResourcesRequest>();
  fn.template operator()<DescribeTopicPartitionsRequest>();
  fn.template operator()<UpdateFeaturesRequest>();
  fn.template operator()<UnregisterBrokerRequest>();
  fn.template operator()<AddRaftVoterRequest>();
  fn.template operator()<RemoveRaftVoterRequest>();
}

}  // namespace ordeal::wire
