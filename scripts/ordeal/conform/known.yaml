# The known differences from Apache Kafka, by reason. An entry covers each of its fields (`at`) in each of its test cases (`in`),
# and fails the run if one of them no longer differs.
# `./ordeal conform --document` writes the table of docs/broker/differences.md from this file.

"Not supported: delegation tokens":
  - in: &apis
      generated/ApiVersions/plain@0-5 generated/ApiVersions/more@0-5 generated/ApiVersions/cut@0-2
      generated/ApiVersions/tagged@3-5
      generated/ApiVersions/ClientSoftwareName=long@3,5
      generated/ApiVersions/ClientSoftwareName=unknown@3,5
      generated/ApiVersions/ClientSoftwareVersion=long@3,5
      generated/ApiVersions/ClientSoftwareVersion=unknown@3,5
      generated/ApiVersions/NodeId=-1@5
    at: 1.ApiKeys[38]; 1.ApiKeys[39]; 1.ApiKeys[40]; 1.ApiKeys[41]

"Not supported: topology descriptions of streams groups (KIP-1331), for which Kafka needs a plug-in":
  - in: *apis
    at: 1.ApiKeys[93]

"Not supported: the share coordinator APIs; the group coordinator stores the state of a share group":
  - in: *apis
    at: 1.ApiKeys[83]; 1.ApiKeys[84]; 1.ApiKeys[85]; 1.ApiKeys[86]; 1.ApiKeys[87]

"Not supported: UnregisterController and `metadata.version` 33, which adds it; controllers have no registration apart from the voter set":
  - in: *apis
    at: 1.ApiKeys[94]
  - in: &levels
      generated/ApiVersions/plain@3-5
      generated/ApiVersions/tagged@3-5
      generated/ApiVersions/more@3-5
      generated/ApiVersions/ClientSoftwareName=long@3,5
      generated/ApiVersions/ClientSoftwareName=unknown@3,5
      generated/ApiVersions/ClientSoftwareVersion=long@3,5
      generated/ApiVersions/ClientSoftwareVersion=unknown@3,5
      generated/ApiVersions/NodeId=-1@5
    at: 1.SupportedFeatures[metadata.version].MaxVersion;
      1.FinalizedFeatures[metadata.version].MinVersionLevel; 1.FinalizedFeatures[metadata.version].MaxVersionLevel

"A static member that repeats its join with the same member id is admitted; Kafka returns UNRELEASED_INSTANCE_ID, so a lost response is fatal":
  - in: consumers/a-static-member-is-succeeded@0-1
    at: 8.ErrorCode; 8.ErrorMessage; 8.MemberId; 8.MemberEpoch; 8.HeartbeatIntervalMs; 8.Assignment

"The endpoint epoch of a streams group is a hash of its endpoints, so it is valid after a failover; Kafka counts in memory":
  - in: streams/a-standby-task-is-promoted@1
    at: 5.EndpointInformationEpoch; 6.EndpointInformationEpoch; 7.EndpointInformationEpoch; 10.EndpointInformationEpoch

"A topology with a negative epoch or a repeated subtopology id gets STREAMS_INVALID_TOPOLOGY; Kafka returns UNKNOWN_SERVER_ERROR":
  - in: generated/StreamsGroupHeartbeat/Topology.Epoch=-2@0-1 generated/StreamsGroupHeartbeat/Topology.Epoch=-1@0-1
      generated/StreamsGroupHeartbeat/Topology.Subtopologies=twice@0-1
    at: 1.ErrorCode; 1.ErrorMessage

"The default of `log.flush.interval.messages` is 1":
  - in: settings/every-topic-key@1-4 generated/DescribeConfigs/Resources.ConfigurationKeys=empty@1,4
    at: "2.Results[$me].Configs[flush.messages].Synonyms[log.flush.interval.messages #2].Value"

"`min.insync.replicas` is read from the file at every start; a new Kafka cluster copies it into its metadata once":
  - in: cluster/minimum-of-a-new-cluster@4
    at: 1.Results[$stage].Configs[min.insync.replicas].ConfigSource

"`segment.bytes` may be below 1 MiB":
  - in: topics/small-segments@4
    at: 1.Topics[$me].ErrorCode; 1.Topics[$me].ErrorMessage

"A producer whose state cannot have expired must begin with sequence 0; Kafka accepts any sequence and may reorder records (KAFKA-14359)":
  - in: produce/unknown-producer-begins-late@3,9
    at: 2.Responses[$me].PartitionResponses[0].ErrorCode; 2.Responses[$me].PartitionResponses[0].BaseOffset
  - in: produce/unknown-producer-begins-late@13
    at: 2.Responses[id 1].PartitionResponses[0].ErrorCode; 2.Responses[id 1].PartitionResponses[0].BaseOffset

"An empty group that changes its protocol continues its epochs; Kafka restarts them, so an old member's epoch can become valid again":
  - in: consumers/an-empty-group-changes-its-protocol@1
    at: 4.GenerationId

"The start offset of a share group includes the last acknowledgement; Kafka returns the offset from before it":
  - in: shares/accepted-released-and-rejected@1,2
    at: 9.Groups[$me].Topics[$stage].Partitions[0].StartOffset; 12.Groups[$me].Topics[$stage].Partitions[0].StartOffset
  - in: shares/to-the-delivery-limit@1,2
    at: 13.Groups[$me].Topics[$stage].Partitions[0].StartOffset

"The first start offset of a share group is persisted before the first delivery; Kafka persists it with the first acknowledgement":
  - in: shares/start-by-duration@1,2
    at: 6.Groups[$me].Topics[$stage].Partitions[0].StartOffset; 6.Groups[$me].Topics[$stage].Partitions[0].Lag

"If `by_duration` finds no record that is young enough, a share group starts at the log end; Kafka fails each fetch with OFFSET_NOT_AVAILABLE":
  - in: shares/start-by-duration-without-a-young-record@1,2
    at: 5.Responses[id 1].Partitions[0].ErrorCode; 6.Groups[$me].Topics[$stage].Partitions[0].StartOffset; 6.Groups[$me].Topics[$stage].Partitions[0].Lag

"After DeleteRecords, the next share fetch delivers from the new log start offset; Kafka needs two fetches and also delivers the deleted records of the first batch":
  - in: shares/start-offset-after-delete-records@1,2
    at: 12.Groups[$me].Topics[$me].Partitions[0].StartOffset; 13.Responses[id 1]; 14.Groups[$me].Topics[$me].Partitions[0].StartOffset;
      14.Groups[$me].Topics[$me].Partitions[0].Lag; 16.Responses[id 1]; 17.Groups[$me].Topics[$me].Partitions[0].StartOffset;
      17.Groups[$me].Topics[$me].Partitions[0].Lag

"A share fetch with a negative `MaxBytes` is rejected with an error message":
  - in: generated/ShareFetch/MaxBytes=-2@1,2
      generated/ShareFetch/MaxBytes=-1@1,2
    at: 3.Responses[id 1].Partitions[0].ErrorMessage

"A share fetch with a `BatchSize` below 1 does not return an empty range of acquired records":
  - in: generated/ShareFetch/BatchSize=-2@1,2
      generated/ShareFetch/BatchSize=-1@1,2
      generated/ShareFetch/BatchSize=0@1,2
    at: 3.Responses[id 1].Partitions[0].AcquiredRecords[0].LastOffset; 3.Responses[id 1].Partitions[0].AcquiredRecords[1]

"A share group request with no group, no partition or an invalid partition gets a regular response; Kafka fails with UNKNOWN_SERVER_ERROR":
  - in: generated/DescribeShareGroupOffsets/Groups.GroupId=empty@0,1
    at: 2.Groups[0].Topics[$stage]; 2.Groups[0].ErrorCode; 2.Groups[0].ErrorMessage
  - in: generated/DescribeShareGroupOffsets/Groups.Topics.Partitions=empty@0,1
      generated/DescribeShareGroupOffsets/Groups.Topics.Partitions=[-2]@0,1
      generated/DescribeShareGroupOffsets/Groups.Topics.Partitions=[-1]@0,1
    at: 2.Groups[$me].Topics[$stage]; 2.Groups[$me].ErrorCode; 2.Groups[$me].ErrorMessage
  - in: generated/AlterShareGroupOffsets/Topics.Partitions.PartitionIndex=-2@0
      generated/AlterShareGroupOffsets/Topics.Partitions.PartitionIndex=-1@0
    at: 1.ErrorCode; 1.ErrorMessage; 1.Responses[$stage]

"AlterShareGroupOffsets does not return the id of a topic that the principal may not read; Kafka reveals it":
  - in: access/AlterShareGroupOffsets/no_topics@0 access/AlterShareGroupOffsets/prefixed@0
    at: 1.Responses[$stage].TopicId
