// Lists the supported APIs of Kafka's protocol. Keys, versions, codecs, dispatch and the fuzzer are generated from it.
//
// Each row has Kafka's name; our name, which is also the handler's; the key; the first and last advertised version; the
// first and last readable version; and the first flexible version. The ranges are those of Kafka 4.4.
//
// Produce is advertised from version 0 although 0 to 2 are rejected, because librdkafka before 2.15 looks for 0 to
// decide whether it may compress (KAFKA-18659). InitProducerId 6 is readable but not yet stable in
// Kafka 4.4, so it is not advertised. Neither are ReadShareGroupState and WriteShareGroupState, which only brokers
// may send.
#pragma once

#define ORDEAL_DATA_APIS(X)                              \
  X(Produce, produce, 0, 0, 13, 3, 13, 9)                \
  X(Fetch, fetch, 1, 4, 18, 4, 18, 12)                   \
  X(ListOffsets, list_offsets, 2, 1, 11, 1, 11, 6)       \
  X(InitProducerId, init_producer_id, 22, 0, 5, 0, 6, 2) \
  X(OffsetForLeaderEpoch, offset_for_leader_epoch, 23, 2, 4, 2, 4, 4)

#define ORDEAL_ADMIN_APIS(X)                                                       \
  X(Metadata, metadata, 3, 0, 13, 0, 13, 9)                                        \
  X(FindCoordinator, find_coordinator, 10, 0, 6, 0, 6, 3)                          \
  X(ApiVersions, api_versions, 18, 0, 5, 0, 5, 3)                                  \
  X(CreateTopics, create_topics, 19, 2, 7, 2, 7, 5)                                \
  X(DeleteTopics, delete_topics, 20, 1, 6, 1, 6, 4)                                \
  X(DeleteRecords, delete_records, 21, 0, 2, 0, 2, 2)                              \
  X(DescribeConfigs, describe_configs, 32, 1, 4, 1, 4, 4)                          \
  X(AlterConfigs, alter_configs, 33, 0, 2, 0, 2, 2)                                \
  X(AlterReplicaLogDirs, alter_replica_log_dirs, 34, 1, 2, 1, 2, 2)                \
  X(DescribeLogDirs, describe_log_dirs, 35, 1, 5, 1, 5, 2)                         \
  X(CreatePartitions, create_partitions, 37, 0, 3, 0, 3, 2)                        \
  X(ElectLeaders, elect_leaders, 43, 0, 2, 0, 2, 2)                                \
  X(IncrementalAlterConfigs, incremental_alter_configs, 44, 0, 1, 0, 1, 1)         \
  X(AlterPartitionReassignments, alter_partition_reassignments, 45, 0, 1, 0, 1, 0) \
  X(ListPartitionReassignments, list_partition_reassignments, 46, 0, 0, 0, 0, 0)   \
  X(DescribeQuorum, describe_quorum, 55, 0, 2, 0, 2, 0)                            \
  X(UpdateFeatures, update_features, 57, 0, 2, 0, 2, 0)                            \
  X(DescribeCluster, describe_cluster, 60, 0, 2, 0, 2, 0)                          \
  X(UnregisterBroker, unregister_broker, 64, 0, 0, 0, 0, 0)                        \
  X(ListConfigResources, list_config_resources, 74, 0, 1, 0, 1, 0)                 \
  X(DescribeTopicPartitions, describe_topic_partitions, 75, 0, 0, 0, 0, 0)         \
  X(AddRaftVoter, add_raft_voter, 80, 0, 1, 0, 1, 0)                               \
  X(RemoveRaftVoter, remove_raft_voter, 81, 0, 0, 0, 0, 0)

#define ORDEAL_GROUP_APIS(X)                                             \
  X(OffsetCommit, offset_commit, 8, 2, 10, 2, 10, 8)                     \
  X(OffsetFetch, offset_fetch, 9, 1, 10, 1, 10, 6)                       \
  X(JoinGroup, join_group, 11, 0, 9, 0, 9, 6)                            \
  X(Heartbeat, heartbeat, 12, 0, 4, 0, 4, 4)                             \
  X(LeaveGroup, leave_group, 13, 0, 5, 0, 5, 4)                          \
  X(SyncGroup, sync_group, 14, 0, 5, 0, 5, 4)                            \
  X(DescribeGroups, describe_groups, 15, 0, 6, 0, 6, 5)                  \
  X(ListGroups, list_groups, 16, 0, 5, 0, 5, 3)                          \
  X(TxnOffsetCommit, txn_offset_commit, 28, 0, 6, 0, 6, 3)               \
  X(DeleteGroups, delete_groups, 42, 0, 3, 0, 3, 2)                      \
  X(OffsetDelete, offset_delete, 47, 0, 0, 0, 0, kNeverFlexible)         \
  X(ConsumerGroupHeartbeat, consumer_group_heartbeat, 68, 0, 1, 0, 1, 0) \
  X(ConsumerGroupDescribe, consumer_group_describe, 69, 0, 1, 0, 1, 0)   \
  X(StreamsGroupHeartbeat, streams_group_heartbeat, 88, 0, 1, 0, 1, 0)   \
  X(StreamsGroupDescribe, streams_group_describe, 89, 0, 1, 0, 1, 0)

#define ORDEAL_TXN_APIS(X)                                          \
  X(AddPartitionsToTxn, add_partitions_to_txn, 24, 0, 5, 0, 5, 3)   \
  X(AddOffsetsToTxn, add_offsets_to_txn, 25, 0, 4, 0, 4, 3)         \
  X(EndTxn, end_txn, 26, 0, 5, 0, 5, 3)                             \
  X(WriteTxnMarkers, write_txn_markers, 27, 1, 2, 1, 2, 1)          \
  X(DescribeProducers, describe_producers, 61, 0, 0, 0, 0, 0)       \
  X(DescribeTransactions, describe_transactions, 65, 0, 0, 0, 0, 0) \
  X(ListTransactions, list_transactions, 66, 0, 2, 0, 2, 0)

#define ORDEAL_SHARE_APIS(X)                                                    \
  X(ShareGroupHeartbeat, share_group_heartbeat, 76, 1, 1, 1, 1, 0)              \
  X(ShareGroupDescribe, share_group_describe, 77, 1, 1, 1, 1, 0)                \
  X(ShareFetch, share_fetch, 78, 1, 2, 1, 2, 0)                                 \
  X(ShareAcknowledge, share_acknowledge, 79, 1, 2, 1, 2, 0)                     \
  X(ReadShareGroupState, read_share_group_state, 84, 0, -1, 0, 0, 0)            \
  X(WriteShareGroupState, write_share_group_state, 85, 0, -1, 0, 1, 0)          \
  X(DescribeShareGroupOffsets, describe_share_group_offsets, 90, 0, 1, 0, 1, 0) \
  X(AlterShareGroupOffsets, alter_share_group_offsets, 91, 0, 0, 0, 0, 0)       \
  X(DeleteShareGroupOffsets, delete_share_group_offsets, 92, 0, 0, 0, 0, 0)

#define ORDEAL_SECURITY_APIS(X)                                                       \
  X(SaslHandshake, sasl_handshake, 17, 0, 1, 0, 1, kNeverFlexible)                    \
  X(DescribeAcls, describe_acls, 29, 1, 3, 1, 3, 2)                                   \
  X(CreateAcls, create_acls, 30, 1, 3, 1, 3, 2)                                       \
  X(DeleteAcls, delete_acls, 31, 1, 3, 1, 3, 2)                                       \
  X(SaslAuthenticate, sasl_authenticate, 36, 0, 2, 0, 2, 2)                           \
  X(DescribeClientQuotas, describe_client_quotas, 48, 0, 1, 0, 1, 1)                  \
  X(AlterClientQuotas, alter_client_quotas, 49, 0, 1, 0, 1, 1)                        \
  X(DescribeUserScramCredentials, describe_user_scram_credentials, 50, 0, 0, 0, 0, 0) \
  X(AlterUserScramCredentials, alter_user_scram_credentials, 51, 0, 0, 0, 0, 0)

#define ORDEAL_APIS(X) \
  ORDEAL_DATA_APIS(X)  \
  ORDEAL_ADMIN_APIS(X) ORDEAL_GROUP_APIS(X) ORDEAL_TXN_APIS(X) ORDEAL_SHARE_APIS(X) ORDEAL_SECURITY_APIS(X)
