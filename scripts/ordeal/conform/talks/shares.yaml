# Share groups (KIP-932). Each case first configures its group to start at the beginning of the log and to assign without delay.

a-member-joins-and-leaves:
  about: ShareGroupHeartbeat
  why: Partitions are assigned in the second heartbeat response, once their state is initialized.
  steps:
    - &eager
      IncrementalAlterConfigs: {Resources: [{ResourceType: 32, ResourceName: $me, Configs: [
        {Name: share.assignment.interval.ms, ConfigOperation: 0, Value: "0"}, {Name: share.auto.offset.reset, ConfigOperation: 0, Value: earliest}]}]}
      given: true
    - settle: true
    - &a-joins
      ShareGroupHeartbeat: {GroupId: $me, MemberId: a, MemberEpoch: 0, SubscribedTopicNames: [$stage]}
    - &a-is-assigned
      ShareGroupHeartbeat: {GroupId: $me, MemberId: a, MemberEpoch: 2}
      until: {MemberEpoch: 3}
    - ShareGroupHeartbeat: {GroupId: $me, MemberId: a, MemberEpoch: 3}
    - ShareGroupHeartbeat: {GroupId: $me, MemberId: a, MemberEpoch: 3, RackId: r, SubscribedTopicNames: [$stage]}
    - &described
      ShareGroupDescribe: {GroupIds: [$me], IncludeAuthorizedOperations: true}
    - &listed
      ListGroups: {}
    - &deleted
      DeleteGroups: {GroupsNames: [$me]}
    - &a-leaves
      ShareGroupHeartbeat: {GroupId: $me, MemberId: a, MemberEpoch: -1}
    - *listed
    - *a-leaves
    - *deleted
    - *described

epochs-that-are-not-its-own:
  about: ShareGroupHeartbeat
  steps:
    - *eager
    - settle: true
    - *a-joins
    - *a-is-assigned
    - ShareGroupHeartbeat: {GroupId: $me, MemberId: a, MemberEpoch: 1}
    - ShareGroupHeartbeat: {GroupId: $me, MemberId: a, MemberEpoch: 4}
    - ShareGroupHeartbeat: {GroupId: $me, MemberId: nobody, MemberEpoch: 3}
    - ShareGroupHeartbeat: {GroupId: $me, MemberId: a, MemberEpoch: 2, SubscribedTopicNames: [$stage]}
    - *a-joins

an-id-is-of-one-kind-of-group:
  about: ShareGroupHeartbeat
  steps:
    - *a-joins
    - JoinGroup: {GroupId: $me, SessionTimeoutMs: 10000, RebalanceTimeoutMs: 10000, ProtocolType: consumer, Protocols: [{Name: range, Metadata: m}]}
    - ConsumerGroupHeartbeat: {GroupId: $me, MemberId: b, MemberEpoch: 0, RebalanceTimeoutMs: 9000, SubscribedTopicNames: [$stage], TopicPartitions: []}
    - ConsumerGroupDescribe: {GroupIds: [$me]}
    - DescribeGroups: {Groups: [$me]}
    - &committed
      OffsetCommit: {GroupId: $me, GenerationIdOrMemberEpoch: -1, Topics: [{Name: $stage, TopicId: $stage_id, Partitions: [{PartitionIndex: 0, CommittedOffset: 5}]}]}
    - OffsetDelete: {GroupId: $me, Topics: [{Name: $stage, Partitions: [{PartitionIndex: 0}]}]}

a-group-with-offsets-is-no-share-group:
  about: ShareGroupHeartbeat
  steps:
    - *committed
    - *a-joins
    - *described
    - &altered
      AlterShareGroupOffsets: {GroupId: $me, Topics: [{TopicName: $stage, Partitions: [{PartitionIndex: 0, StartOffset: 4}]}]}
    - &erased
      DeleteShareGroupOffsets: {GroupId: $me, Topics: [{TopicName: $stage}]}

accepted-released-and-rejected:
  about: ShareFetch
  why: Only released records are redelivered, with a higher delivery count. No other member gets a locked record.
  steps:
    - *eager
    - settle: true
    - *a-joins
    - *a-is-assigned
    - &a-opens
      ShareFetch: &fetch {GroupId: $me, MemberId: a, ShareSessionEpoch: 0, MaxWaitMs: 5000, MinBytes: 1, MaxBytes: 1000000, MaxRecords: 500, BatchSize: 500,
                          Topics: [{TopicId: $stage_id, Partitions: [{PartitionIndex: 0}]}]}
    - ShareFetch: {<<: *fetch, MemberId: b, MaxWaitMs: 100}
      via: other
    - ShareAcknowledge: {GroupId: $me, MemberId: b, ShareSessionEpoch: 1, Topics: &all [{TopicId: $stage_id, Partitions: [{PartitionIndex: 0,
                         AcknowledgementBatches: [{FirstOffset: 0, LastOffset: 9, AcknowledgeTypes: [1]}]}]}]}
      via: other
    - ShareAcknowledge: {GroupId: $me, MemberId: a, ShareSessionEpoch: 1, Topics: [{TopicId: $stage_id, Partitions: [{PartitionIndex: 0,
                         AcknowledgementBatches: [{FirstOffset: 0, LastOffset: 9, AcknowledgeTypes: [1, 1, 3, 2, 2, 1, 1, 1, 1, 1]}]}]}]}
    - &offsets
      DescribeShareGroupOffsets: {Groups: [{GroupId: $me, Topics: null}]}
    - ShareFetch: {<<: *fetch, MemberId: b, ShareSessionEpoch: 2, Topics: []}
      via: other
    - ShareFetch: {<<: *fetch, MemberId: b, ShareSessionEpoch: 3, MaxWaitMs: 100, Topics: [{TopicId: $stage_id, Partitions: [{PartitionIndex: 0,
                   AcknowledgementBatches: [{FirstOffset: 3, LastOffset: 4, AcknowledgeTypes: [1]}]}]}]}
      via: other
    - *offsets

epochs-of-a-session:
  about: ShareFetch
  steps:
    - *eager
    - settle: true
    - *a-joins
    - *a-is-assigned
    - ShareFetch: {<<: *fetch, ShareSessionEpoch: 1}
    - ShareFetch: {<<: *fetch, ShareSessionEpoch: -1}
    - ShareFetch: {<<: *fetch, Topics: *all}
    - *a-opens
    - ShareFetch: {<<: *fetch, ShareSessionEpoch: 2}
    - ShareFetch: {<<: *fetch, ShareSessionEpoch: 1, MaxWaitMs: 100}
    - ShareFetch: {<<: *fetch, ShareSessionEpoch: 2, Topics: [{TopicId: $stage_id, Partitions: [{PartitionIndex: 1}]}],
                   ForgottenTopicsData: [{TopicId: $stage_id, Partitions: [0]}]}
    - ShareFetch: {<<: *fetch, ShareSessionEpoch: -1, Topics: *all}
    - ShareFetch: {<<: *fetch, ShareSessionEpoch: 3}

a-closed-connection-gives-back:
  about: ShareFetch
  steps:
    - *eager
    - settle: true
    - *a-joins
    - *a-is-assigned
    - ShareFetch: {<<: *fetch, MemberId: b}
      via: other
    - ShareFetch: {<<: *fetch, MaxWaitMs: 100}
    - close: other
    - ShareFetch: {<<: *fetch, ShareSessionEpoch: 1}

a-limit-of-records:
  about: ShareFetch
  versions: 2
  why: The record limit splits a batch only in the record_limit mode.
  steps:
    - *eager
    - settle: true
    - *a-joins
    - *a-is-assigned
    - ShareFetch: {<<: *fetch, MaxRecords: 3, ShareAcquireMode: 1}
    - ShareFetch: {<<: *fetch, ShareSessionEpoch: 1, MaxRecords: 4, ShareAcquireMode: 1}

to-the-delivery-limit:
  about: ShareAcknowledge
  why: With a delivery limit of 2, a record that is released twice is archived.
  steps:
    - *eager
    - IncrementalAlterConfigs: {Resources: [{ResourceType: 32, ResourceName: $me, Configs: [{Name: share.delivery.count.limit, ConfigOperation: 0, Value: "2"}]}]}
      given: true
    - settle: true
    - *a-joins
    - *a-is-assigned
    - *a-opens
    - ShareAcknowledge: &release {GroupId: $me, MemberId: a, ShareSessionEpoch: 1, Topics: [{TopicId: $stage_id, Partitions: [{PartitionIndex: 0,
                                  AcknowledgementBatches: [{FirstOffset: 0, LastOffset: 9, AcknowledgeTypes: [2]}]}]}]}
    - ShareAcknowledge: {<<: *release, ShareSessionEpoch: 2}
    - ShareFetch: {<<: *fetch, ShareSessionEpoch: 3}
    - ShareAcknowledge: {<<: *release, ShareSessionEpoch: 4}
    - ShareFetch: {<<: *fetch, ShareSessionEpoch: 5, MaxWaitMs: 100}
    - ShareAcknowledge: {<<: *release, ShareSessionEpoch: 6}
    - *offsets

a-lock-is-renewed:
  about: ShareAcknowledge
  versions: 2
  steps:
    - *eager
    - settle: true
    - *a-joins
    - *a-is-assigned
    - *a-opens
    - ShareAcknowledge: &renew {GroupId: $me, MemberId: a, ShareSessionEpoch: 1, IsRenewAck: true, Topics: [{TopicId: $stage_id, Partitions: [{PartitionIndex: 0,
                                AcknowledgementBatches: [{FirstOffset: 0, LastOffset: 9, AcknowledgeTypes: [4]}]}]}]}
    - ShareAcknowledge: {<<: *renew, ShareSessionEpoch: 2, IsRenewAck: false}
    - ShareFetch: {<<: [*renew, *fetch], ShareSessionEpoch: 3}
    - ShareFetch: {<<: *renew, ShareSessionEpoch: 3, MaxBytes: 0}
    - ShareAcknowledge: {GroupId: $me, MemberId: a, ShareSessionEpoch: -1, Topics: *all}

offsets-are-set-and-deleted:
  about: AlterShareGroupOffsets
  why: Offsets can be altered only while the group has no members. Delivery then begins in the middle of a batch.
  steps:
    - *eager
    - settle: true
    - *erased
    - *altered
    - *offsets
    - *a-joins
    - *altered
    - *erased
    - *a-opens
    - ShareAcknowledge: {GroupId: $me, MemberId: a, ShareSessionEpoch: -1}
    - *a-leaves
    - *erased
    - *offsets
    - *erased

record-limit-across-batches:
  about: ShareFetch
  versions: 2
  why: The record limit covers several batches, released records and new ones.
  steps:
    - *eager
    - &own-topic
      topic: $me
    - &three-records
      Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, PartitionData: [{Index: 0, Records: {Records: [
        {Value: a, Timestamp: 1700000000000}, {Value: b, Timestamp: 1700000001000}, {Value: c, Timestamp: 1700000002000}]}}]}]}
      version: 9
    - *three-records
    - *three-records
    - *three-records
    - &a-joins-own
      ShareGroupHeartbeat: {GroupId: $me, MemberId: a, MemberEpoch: 0, SubscribedTopicNames: [$me]}
    - *a-is-assigned
    - ShareFetch: &limited {<<: *fetch, MaxRecords: 7, BatchSize: 2, ShareAcquireMode: 1, Topics: &own [{TopicId: $id, Partitions: [{PartitionIndex: 0}]}]}
    - ShareAcknowledge: {GroupId: $me, MemberId: a, ShareSessionEpoch: 1, Topics: [{TopicId: $id, Partitions: [{PartitionIndex: 0,
                         AcknowledgementBatches: [{FirstOffset: 0, LastOffset: 6, AcknowledgeTypes: [1, 2, 2, 1, 2, 2, 2]}]}]}]}
    - ShareFetch: {<<: *limited, ShareSessionEpoch: 2, MaxRecords: 3}
    - ShareFetch: {<<: *limited, ShareSessionEpoch: 3, MaxRecords: 4}
    - ShareFetch: {<<: *limited, ShareSessionEpoch: 4, MaxRecords: 50}

start-by-duration:
  about: ShareFetch
  why: The group starts at the first record that is younger than the duration.
  steps:
    - IncrementalAlterConfigs: {Resources: [{ResourceType: 32, ResourceName: $me, Configs: [
        {Name: share.assignment.interval.ms, ConfigOperation: 0, Value: "0"}, {Name: share.auto.offset.reset, ConfigOperation: 0, Value: "by_duration:P36500D"}]}]}
      given: true
    - settle: true
    - *a-joins
    - *a-is-assigned
    - *a-opens
    - *offsets

start-by-duration-without-a-young-record:
  about: ShareFetch
  steps:
    - IncrementalAlterConfigs: {Resources: [{ResourceType: 32, ResourceName: $me, Configs: [
        {Name: share.assignment.interval.ms, ConfigOperation: 0, Value: "0"}, {Name: share.auto.offset.reset, ConfigOperation: 0, Value: "by_duration:PT1H"}]}]}
      given: true
    - settle: true
    - *a-joins
    - *a-is-assigned
    - ShareFetch: {<<: *fetch, MaxWaitMs: 1000}
    - *offsets

forms-of-a-duration:
  about: IncrementalAlterConfigs
  versions: 1
  steps:
    - IncrementalAlterConfigs: {ValidateOnly: true, Resources: [
        {ResourceType: 32, ResourceName: $me-a, Configs: [{Name: share.auto.offset.reset, ConfigOperation: 0, Value: "by_duration:pt1h"}]},
        {ResourceType: 32, ResourceName: $me-b, Configs: [{Name: share.auto.offset.reset, ConfigOperation: 0, Value: "by_duration:P1DT2H3M4.5S"}]},
        {ResourceType: 32, ResourceName: $me-c, Configs: [{Name: share.auto.offset.reset, ConfigOperation: 0, Value: "by_duration:PT0,5S"}]},
        {ResourceType: 32, ResourceName: $me-d, Configs: [{Name: share.auto.offset.reset, ConfigOperation: 0, Value: "by_duration:+PT1S"}]},
        {ResourceType: 32, ResourceName: $me-e, Configs: [{Name: share.auto.offset.reset, ConfigOperation: 0, Value: "by_duration:-PT1S"}]},
        {ResourceType: 32, ResourceName: $me-f, Configs: [{Name: share.auto.offset.reset, ConfigOperation: 0, Value: "by_duration:-PT-1S"}]},
        {ResourceType: 32, ResourceName: $me-g, Configs: [{Name: share.auto.offset.reset, ConfigOperation: 0, Value: "by_duration:PT1H-30M"}]},
        {ResourceType: 32, ResourceName: $me-h, Configs: [{Name: share.auto.offset.reset, ConfigOperation: 0, Value: "by_duration:PT0S"}]},
        {ResourceType: 32, ResourceName: $me-i, Configs: [{Name: share.auto.offset.reset, ConfigOperation: 0, Value: "by_duration:P1W"}]},
        {ResourceType: 32, ResourceName: $me-j, Configs: [{Name: share.auto.offset.reset, ConfigOperation: 0, Value: "by_duration:P1M"}]},
        {ResourceType: 32, ResourceName: $me-k, Configs: [{Name: share.auto.offset.reset, ConfigOperation: 0, Value: "by_duration:PT"}]},
        {ResourceType: 32, ResourceName: $me-l, Configs: [{Name: share.auto.offset.reset, ConfigOperation: 0, Value: "by_duration:P1DT"}]},
        {ResourceType: 32, ResourceName: $me-m, Configs: [{Name: share.auto.offset.reset, ConfigOperation: 0, Value: "by_duration:PT1.S"}]},
        {ResourceType: 32, ResourceName: $me-n, Configs: [{Name: share.auto.offset.reset, ConfigOperation: 0, Value: "by_duration:PT1.0000000001S"}]},
        {ResourceType: 32, ResourceName: $me-o, Configs: [{Name: share.auto.offset.reset, ConfigOperation: 0, Value: "by_duration:PT1M1H"}]},
        {ResourceType: 32, ResourceName: $me-p, Configs: [{Name: share.auto.offset.reset, ConfigOperation: 0, Value: "by_duration:P106751991167301D"}]},
        {ResourceType: 32, ResourceName: $me-q, Configs: [{Name: share.auto.offset.reset, ConfigOperation: 0, Value: "by_duration:P106751991167300D"}]},
        {ResourceType: 32, ResourceName: $me-r, Configs: [{Name: share.auto.offset.reset, ConfigOperation: 0, Value: "by_duration:1H"}]},
        {ResourceType: 32, ResourceName: $me-s, Configs: [{Name: share.auto.offset.reset, ConfigOperation: 0, Value: "by_duration:"}]}]}

start-offset-after-delete-records:
  about: ShareFetch
  steps:
    - *eager
    - *own-topic
    - *three-records
    - *three-records
    - *three-records
    - *three-records
    - *a-joins-own
    - *a-is-assigned
    - ShareFetch: &first-batch {<<: *fetch, MaxRecords: 3, Topics: *own}
    - ShareAcknowledge: {GroupId: $me, MemberId: a, ShareSessionEpoch: 1, Topics: [{TopicId: $id, Partitions: [{PartitionIndex: 0,
                         AcknowledgementBatches: [{FirstOffset: 0, LastOffset: 0, AcknowledgeTypes: [1]}]}]}]}
    - DeleteRecords: {TimeoutMs: 5000, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Offset: 7}]}]}
      version: 2
    - *offsets
    - ShareFetch: {<<: *first-batch, ShareSessionEpoch: 2, MaxWaitMs: 1000}
    - *offsets
    - ShareAcknowledge: {GroupId: $me, MemberId: a, ShareSessionEpoch: 3, Topics: [{TopicId: $id, Partitions: [{PartitionIndex: 0,
                         AcknowledgementBatches: [{FirstOffset: 1, LastOffset: 2, AcknowledgeTypes: [1]}]}]}]}
    - ShareFetch: {<<: *first-batch, ShareSessionEpoch: 4, MaxWaitMs: 1000}
    - *offsets

dead-letters:
  about: ShareAcknowledge
  versions: 2
  why: A rejected record and one at the delivery limit are written to the group's dead-letter topic (KIP-1191).
  steps:
    - topic: dlq.$me
      configs: {errors.deadletterqueue.group.enable: "true"}
    - *eager
    - IncrementalAlterConfigs: {Resources: [{ResourceType: 32, ResourceName: $me, Configs: [
        {Name: share.delivery.count.limit, Value: "2"}, {Name: errors.deadletterqueue.topic.name, Value: dlq.$me}]}]}
    - IncrementalAlterConfigs: {Resources: [{ResourceType: 32, ResourceName: $me, Configs: [{Name: errors.deadletterqueue.topic.name, Value: __x}]}]}
    - settle: true
    - *a-joins
    - *a-is-assigned
    - *a-opens
    - ShareAcknowledge: {GroupId: $me, MemberId: a, ShareSessionEpoch: 1, Topics: [{TopicId: $stage_id, Partitions: [{PartitionIndex: 0,
                         AcknowledgementBatches: [{FirstOffset: 0, LastOffset: 3, AcknowledgeTypes: [1, 3, 0, 2]}]}]}]}
    - Fetch: {MaxWaitMs: 5000, MinBytes: 1, Topics: [{TopicId: $id, Partitions: [{Partition: 0, FetchOffset: 0, PartitionMaxBytes: 100000}]}]}
    - IncrementalAlterConfigs: {Resources: [{ResourceType: 32, ResourceName: $me, Configs: [{Name: errors.deadletterqueue.copy.record.enable, Value: "true"}]}]}
    - settle: true
    - ShareFetch: {<<: *fetch, ShareSessionEpoch: 2}
      given: true
    - ShareAcknowledge: {GroupId: $me, MemberId: a, ShareSessionEpoch: 3, Topics: [{TopicId: $stage_id, Partitions: [{PartitionIndex: 0,
                         AcknowledgementBatches: [{FirstOffset: 3, LastOffset: 3, AcknowledgeTypes: [2]}]}]}]}
    - Fetch: {MaxWaitMs: 5000, MinBytes: 1, Topics: [{TopicId: $id, Partitions: [{Partition: 0, FetchOffset: 1, PartitionMaxBytes: 100000}]}]}
