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
