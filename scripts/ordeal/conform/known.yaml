# The known differences from Apache Kafka, by reason. An entry covers each of its fields (`at`) in each of its test cases (`in`),
# and fails the run if one of them no longer differs.
# `./ordeal conform --document` writes the table of docs/broker/differences.md from this file.

"Not supported: delegation tokens":
  - in: &apis
      generated/ApiVersions/plain@0-4 generated/ApiVersions/more@0-4 generated/ApiVersions/cut@0-2
      generated/ApiVersions/tagged@3-4
      generated/ApiVersions/ClientSoftwareName=long@3-4
      generated/ApiVersions/ClientSoftwareName=unknown@3-4
      generated/ApiVersions/ClientSoftwareVersion=long@3-4
      generated/ApiVersions/ClientSoftwareVersion=unknown@3-4
    at: 1.ApiKeys[38]; 1.ApiKeys[39]; 1.ApiKeys[40]; 1.ApiKeys[41]

"Not supported: streams groups (KIP-1071)":
  - in: *apis
    at: 1.ApiKeys[88]; 1.ApiKeys[89]
  - in: &levels
      generated/ApiVersions/plain@3-4
      generated/ApiVersions/tagged@3-4
      generated/ApiVersions/more@3-4
      generated/ApiVersions/ClientSoftwareName=long@3-4
      generated/ApiVersions/ClientSoftwareName=unknown@3-4
      generated/ApiVersions/ClientSoftwareVersion=long@3-4
      generated/ApiVersions/ClientSoftwareVersion=unknown@3-4
    at: 1.FinalizedFeatures[streams.version]
  - in: &ranges
      generated/ApiVersions/plain@4
      generated/ApiVersions/tagged@4
      generated/ApiVersions/more@4
      generated/ApiVersions/ClientSoftwareName=long@4
      generated/ApiVersions/ClientSoftwareName=unknown@4
      generated/ApiVersions/ClientSoftwareVersion=long@4
      generated/ApiVersions/ClientSoftwareVersion=unknown@4
    at: 1.SupportedFeatures[streams.version]

"Not supported: the share coordinator APIs; the group coordinator stores the state of a share group":
  - in: *apis
    at: 1.ApiKeys[83]; 1.ApiKeys[84]; 1.ApiKeys[85]; 1.ApiKeys[86]; 1.ApiKeys[87]

"Not supported: what Kafka 4.4 added, namely ApiVersions v5, TxnOffsetCommit v6, DeleteGroups v3, StreamsGroupTopologyDescriptionUpdate, UnregisterController, `share.version` 2 and `metadata.version` 31 to 33":
  - in: *apis
    at: 1.ApiKeys[18].MaxVersion; 1.ApiKeys[28].MaxVersion; 1.ApiKeys[42].MaxVersion; 1.ApiKeys[93]; 1.ApiKeys[94]
  - in: protocol/versions-of-the-future@4
    at: 1.ApiKeys[18].MaxVersion
  - in: *levels
    at: 1.SupportedFeatures[metadata.version].MaxVersion;
      1.FinalizedFeatures[metadata.version].MinVersionLevel; 1.FinalizedFeatures[metadata.version].MaxVersionLevel;
      1.FinalizedFeatures[share.version].MinVersionLevel; 1.FinalizedFeatures[share.version].MaxVersionLevel
  - in: *ranges
    at: 1.SupportedFeatures[share.version].MaxVersion

"Not supported: the topic settings of Kafka 4.4 (`errors.deadletterqueue.group.enable`, `max.decompressed.message.bytes`, `remote.copy.lag.*`)":
  - in: settings/every-topic-key@1-4 generated/DescribeConfigs/Resources.ConfigurationKeys=empty@1,4
    at: 2.Results[$me].Configs[errors.deadletterqueue.group.enable]; 2.Results[$me].Configs[max.decompressed.message.bytes];
      2.Results[$me].Configs[remote.copy.lag.bytes]; 2.Results[$me].Configs[remote.copy.lag.ms]
  - in: topics/create-only-to-see@5-7 topics/create-twice@5-7 topics/create-with-defaults@5-7
      access/CreateTopics/admin@7 access/CreateTopics/no_groups@7 access/CreateTopics/prefixed@7
      generated/CreateTopics/plain@5-7 generated/CreateTopics/more@5-7 generated/CreateTopics/tagged@5-7
      generated/CreateTopics/Topics.Assignments=empty@7 generated/CreateTopics/Topics.Configs.Name=segment.bytes@7
      generated/CreateTopics/Topics.Configs=empty@7 generated/CreateTopics/Topics.Configs=twice@7
      generated/CreateTopics/Topics.NumPartitions=-1@7 generated/CreateTopics/Topics.NumPartitions=1@7
      generated/CreateTopics/Topics.ReplicationFactor=-1@7 generated/CreateTopics/validateOnly=true@7
    at: 1.Topics[$me].Configs[errors.deadletterqueue.group.enable]; 1.Topics[$me].Configs[max.decompressed.message.bytes];
      1.Topics[$me].Configs[remote.copy.lag.bytes]; 1.Topics[$me].Configs[remote.copy.lag.ms]
  - in: generated/CreateTopics/Topics.Name=unknown@7
    at: 1.Topics[nobody-$me].Configs[errors.deadletterqueue.group.enable]; 1.Topics[nobody-$me].Configs[max.decompressed.message.bytes];
      1.Topics[nobody-$me].Configs[remote.copy.lag.bytes]; 1.Topics[nobody-$me].Configs[remote.copy.lag.ms]
  - in: topics/create-with-assignments@5,7
    at: 1.Topics[$me-a].Configs[errors.deadletterqueue.group.enable]; 1.Topics[$me-a].Configs[max.decompressed.message.bytes];
      1.Topics[$me-a].Configs[remote.copy.lag.bytes]; 1.Topics[$me-a].Configs[remote.copy.lag.ms]
  - in: topics/create-with-loose-settings@7
    at: 1.Topics[$me-a].Configs[errors.deadletterqueue.group.enable]; 1.Topics[$me-a].Configs[max.decompressed.message.bytes];
      1.Topics[$me-a].Configs[remote.copy.lag.bytes]; 1.Topics[$me-a].Configs[remote.copy.lag.ms];
      1.Topics[$me-b].Configs[errors.deadletterqueue.group.enable]; 1.Topics[$me-b].Configs[max.decompressed.message.bytes];
      1.Topics[$me-b].Configs[remote.copy.lag.bytes]; 1.Topics[$me-b].Configs[remote.copy.lag.ms];
      1.Topics[$me-c].Configs[errors.deadletterqueue.group.enable]; 1.Topics[$me-c].Configs[max.decompressed.message.bytes];
      1.Topics[$me-c].Configs[remote.copy.lag.bytes]; 1.Topics[$me-c].Configs[remote.copy.lag.ms];
      1.Topics[$me-d].Configs[errors.deadletterqueue.group.enable]; 1.Topics[$me-d].Configs[max.decompressed.message.bytes];
      1.Topics[$me-d].Configs[remote.copy.lag.bytes]; 1.Topics[$me-d].Configs[remote.copy.lag.ms];
      1.Topics[$me-e].Configs[errors.deadletterqueue.group.enable]; 1.Topics[$me-e].Configs[max.decompressed.message.bytes];
      1.Topics[$me-e].Configs[remote.copy.lag.bytes]; 1.Topics[$me-e].Configs[remote.copy.lag.ms]
  - in: topics/create-the-metadata-topic@7
    at: 1.Topics[$me].Configs[errors.deadletterqueue.group.enable]; 1.Topics[$me].Configs[max.decompressed.message.bytes];
      1.Topics[$me].Configs[remote.copy.lag.bytes]; 1.Topics[$me].Configs[remote.copy.lag.ms]
  - in: topics/delete-and-make-again@1-6
    at: 4.Topics[$me].Configs[errors.deadletterqueue.group.enable]; 4.Topics[$me].Configs[max.decompressed.message.bytes];
      4.Topics[$me].Configs[remote.copy.lag.bytes]; 4.Topics[$me].Configs[remote.copy.lag.ms]

"When the last member leaves a consumer group, its assignment epoch stays, as in Kafka 4.3; Kafka 4.4 raises it to the group epoch":
  - in: consumers/a-member-joins-and-leaves@0-1
    at: 9.Groups[$me].AssignmentEpoch
  - in: consumers/a-static-member-is-succeeded@0-1
    at: 12.Groups[$me].AssignmentEpoch

"A static member that repeats its join with the same member id is admitted; Kafka returns UNRELEASED_INSTANCE_ID, so a lost response is fatal":
  - in: consumers/a-static-member-is-succeeded@0-1
    at: 8.ErrorCode; 8.ErrorMessage; 8.MemberId; 8.MemberEpoch; 8.HeartbeatIntervalMs; 8.Assignment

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
