# One valid request of each API, from which generated.py generates test cases that each have one invalid field.
#   with: the request, with the fields of all its versions.
#   before, after: steps that run before and after it.
#   leave: fields or individual values to skip, mostly because Kafka does not respond to them.
#   own: the same as in the test cases in talks/.

Produce:
  before: [{topic: $me}]
  with: &produce
    Acks: -1
    TimeoutMs: 5000
    TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {Records: [{Key: k, Value: v, Timestamp: 1700000000000}]}}]}]
  after:
    - ListOffsets: {ReplicaId: -1, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Timestamp: -1}]}]}
      version: 7
  leave: [Acks=0, TimeoutMs, TopicData.PartitionData.Records=null]

Fetch:
  with:
    MaxWaitMs: 50
    MinBytes: 1
    MaxBytes: 1000000
    Topics: [{Topic: $stage, TopicId: $stage_id, Partitions: [{Partition: 0, FetchOffset: 0, PartitionMaxBytes: 1000000}]}]
  leave: [ReplicaId, ReplicaState]

ListOffsets:
  with: {ReplicaId: -1, Topics: [{Name: $stage, Partitions: [{PartitionIndex: 0, Timestamp: -1}]}], TimeoutMs: 1000}
  values: {Topics.Partitions.Timestamp: [-2, -3, -4, -5, -6, -7, 0, 1700000003000, 1700000003001, 1800000000000]}
  leave: [ReplicaId]

Metadata:
  before: [{topic: $me, partitions: 2}]
  with: {Topics: [{TopicId: $id, Name: $me}], AllowAutoTopicCreation: false}
  leave: [AllowAutoTopicCreation]

OffsetCommit:
  with: {GroupId: $me, Topics: [{Name: $stage, TopicId: $stage_id, Partitions: [{PartitionIndex: 0, CommittedOffset: 5, CommittedMetadata: m}]}]}
  after:
    - OffsetFetch: {GroupId: $me, Topics: null}
      version: 7

OffsetFetch:
  before:
    - OffsetCommit: {GroupId: $me, Topics: [{Name: $stage, Partitions: [{PartitionIndex: 0, CommittedOffset: 5, CommittedMetadata: m}]}]}
      version: 8
      given: true
  with:
    GroupId: $me
    Topics: [{Name: $stage, PartitionIndexes: [0]}]
    Groups: [{GroupId: $me, Topics: [{Name: $stage, TopicId: $stage_id, PartitionIndexes: [0]}]}]
  leave: [GroupId=empty, Groups.GroupId=empty]  # all test cases would share the group with the empty name

FindCoordinator:
  with: {Key: $me, KeyType: 0, CoordinatorKeys: [$me]}
  values: {KeyType: [1, 2, 3]}

JoinGroup:
  with: {GroupId: $me, SessionTimeoutMs: 10000, RebalanceTimeoutMs: 9000, ProtocolType: consumer, Protocols: [{Name: range, Metadata: "hex:0000000000000000"}]}
  values: {SessionTimeoutMs: [5999, 6000, 1800000, 1800001]}
  leave: [Protocols=twice, Protocols.Metadata=unknown, Protocols.Metadata=long, Protocols.Metadata=odd]

Heartbeat:
  before: &member
    - JoinGroup: {GroupId: $me, SessionTimeoutMs: 10000, RebalanceTimeoutMs: 9000, ProtocolType: consumer, Protocols: [{Name: range, Metadata: meta}]}
      version: 3
      keep: {member: MemberId}
      given: true
    - SyncGroup: {GroupId: $me, GenerationId: 1, MemberId: $member, Assignments: [{MemberId: $member, Assignment: mine}]}
      version: 4
      given: true
  with: {GroupId: $me, GenerationId: 1, MemberId: $member}

LeaveGroup:
  before: *member
  with: {GroupId: $me, MemberId: $member, Members: [{MemberId: $member}]}
  after: &group
    - DescribeGroups: {Groups: [$me]}
      version: 5

SyncGroup:
  before:
    - JoinGroup: {GroupId: $me, SessionTimeoutMs: 10000, RebalanceTimeoutMs: 9000, ProtocolType: consumer, Protocols: [{Name: range, Metadata: meta}]}
      version: 3
      keep: {member: MemberId}
      given: true
  with: {GroupId: $me, GenerationId: 1, MemberId: $member, ProtocolType: consumer, ProtocolName: range, Assignments: [{MemberId: $member, Assignment: mine}]}
  after: *group

DescribeGroups:
  before: *member
  with: {Groups: [$me]}
  leave: ["Groups=[empty]"]

ListGroups:
  before: *member
  with: {}
  values: {StatesFilter: [[Stable], [stable], [Empty], [Nonsense]], TypesFilter: [[classic], [Classic], [consumer], [nonsense]]}

SaslHandshake:
  with: {Mechanism: PLAIN}

SaslAuthenticate:
  with: {AuthBytes: "hex:00"}

ApiVersions:
  with: {ClientSoftwareName: ordeal, ClientSoftwareVersion: "1.0"}

CreateTopics:
  with: &topics
    timeoutMs: 5000
    Topics: [{Name: $me, NumPartitions: 2, ReplicationFactor: 1, Configs: [{Name: retention.ms, Value: "2000000"}]}]
  after:
    - settle: true
    - Metadata: {Topics: [{Name: $me}], AllowAutoTopicCreation: false}
      version: 9
  values: {Topics.NumPartitions: [10001], Topics.Configs.Name: [cleanup.policy, segment.bytes]}
  leave: [timeoutMs, Topics.NumPartitions=2147483647]

DeleteTopics:
  before: [{topic: $me}]
  with: {TimeoutMs: 5000, TopicNames: [$me], Topics: [{Name: $me}]}
  leave: [TimeoutMs]

DeleteRecords:
  before: &record
    - topic: $me
    - Produce:
        Acks: -1
        TimeoutMs: 5000
        TopicData: [{Name: $me, PartitionData: [{Index: 0, Records: {Records: [{Value: a, Timestamp: 1700000000000}, {Value: b, Timestamp: 1700000001000}]}}]}]
      version: 9
      given: true
  with: {TimeoutMs: 5000, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Offset: 1}]}]}
  after:
    - ListOffsets: {ReplicaId: -1, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Timestamp: -2}]}]}
      version: 7
  values: {Topics.Partitions.Offset: [2, 3]}
  leave: [TimeoutMs]

InitProducerId:
  with: {TransactionalId: $me, TransactionTimeoutMs: 60000}
  values: {TransactionTimeoutMs: [900000, 900001]}

OffsetForLeaderEpoch:
  with: {ReplicaId: -1, Topics: [{Topic: $stage, Partitions: [{Partition: 0, CurrentLeaderEpoch: 0, LeaderEpoch: 0}]}]}
  values: {Topics.Partitions.LeaderEpoch: [1], Topics.Partitions.CurrentLeaderEpoch: [1]}
  leave: [ReplicaId]

AddPartitionsToTxn:
  before: &producer
    - InitProducerId: {TransactionalId: $me, TransactionTimeoutMs: 60000}
      version: 4
      keep: {pid: ProducerId, epoch: ProducerEpoch}
      given: true
  with:
    Transactions: [{TransactionalId: $me, ProducerId: $pid, ProducerEpoch: $epoch, Topics: [{Name: $stage, Partitions: [1]}]}]
    V3AndBelowTransactionalId: $me
    V3AndBelowProducerId: $pid
    V3AndBelowProducerEpoch: $epoch
    V3AndBelowTopics: [{Name: $stage, Partitions: [1]}]
  after: &transaction
    - DescribeTransactions: {TransactionalIds: [$me]}
    - EndTxn: {TransactionalId: $me, ProducerId: $pid, ProducerEpoch: $epoch, Committed: false}
      version: 3
  leave: [Transactions=empty]

AddOffsetsToTxn:
  before: *producer
  with: {TransactionalId: $me, ProducerId: $pid, ProducerEpoch: $epoch, GroupId: $me}
  after: *transaction

EndTxn:
  before:
    - InitProducerId: {TransactionalId: $me, TransactionTimeoutMs: 60000}
      version: 4
      keep: {pid: ProducerId, epoch: ProducerEpoch}
      given: true
    - AddOffsetsToTxn: {TransactionalId: $me, ProducerId: $pid, ProducerEpoch: $epoch, GroupId: $me}
      version: 3
      given: true
  with: {TransactionalId: $me, ProducerId: $pid, ProducerEpoch: $epoch, Committed: true}
  after:
    - DescribeTransactions: {TransactionalIds: [$me]}

WriteTxnMarkers:
  before: [{topic: $me}]
  with: {Markers: [{ProducerId: 770000, ProducerEpoch: 0, TransactionResult: true, Topics: [{Name: $me, PartitionIndexes: [0]}], CoordinatorEpoch: 0}]}
  leave: [Markers.Topics=twice, Markers.Topics.PartitionIndexes=twice]

TxnOffsetCommit:
  before:
    - InitProducerId: {TransactionalId: $me, TransactionTimeoutMs: 60000}
      version: 4
      keep: {pid: ProducerId, epoch: ProducerEpoch}
      given: true
    - AddOffsetsToTxn: {TransactionalId: $me, ProducerId: $pid, ProducerEpoch: $epoch, GroupId: $me}
      version: 3
      given: true
  with:
    TransactionalId: $me
    GroupId: $me
    ProducerId: $pid
    ProducerEpoch: $epoch
    Topics: [{Name: $stage, TopicId: $stage_id, Partitions: [{PartitionIndex: 0, CommittedOffset: 5, CommittedMetadata: m}]}]
  after:
    - EndTxn: {TransactionalId: $me, ProducerId: $pid, ProducerEpoch: $epoch, Committed: true}
      version: 3
    - DescribeTransactions: {TransactionalIds: [$me]}
    - OffsetFetch: {GroupId: $me, Topics: null, RequireStable: true}
      version: 7

DescribeAcls:
  with: {ResourceTypeFilter: 1, ResourceNameFilter: null, PatternTypeFilter: 1, PrincipalFilter: "User:none", HostFilter: null, Operation: 1, PermissionType: 1}

CreateAcls:
  own: true
  with: {Creations: [{ResourceType: 2, ResourceName: $me, Principal: "User:a", Host: "*", Operation: 3, PermissionType: 3}]}

DeleteAcls:
  own: true
  with: {Filters: [{ResourceTypeFilter: 2, ResourceNameFilter: $me, PrincipalFilter: null, HostFilter: null, Operation: 1, PermissionType: 1}]}

DescribeConfigs:
  before: [{topic: $me, configs: {retention.ms: 1000000}}]
  with: {Resources: [{ResourceType: 2, ResourceName: $me, ConfigurationKeys: [retention.ms, cleanup.policy]}], IncludeSynonyms: true}
  values: {Resources.ResourceType: [4, 8, 16, 32]}
  leave: [Resources.ConfigurationKeys=null]

AlterConfigs:
  before: [{topic: $me, configs: {retention.bytes: 1000000}}]
  with: {Resources: [{ResourceType: 2, ResourceName: $me, Configs: [{Name: retention.ms, Value: "1000"}]}]}
  after: &configs
    - settle: true
    - DescribeConfigs: {Resources: [{ResourceType: 2, ResourceName: $me, ConfigurationKeys: [retention.ms, retention.bytes]}]}
      version: 4
  leave: [Resources=twice]

AlterReplicaLogDirs:
  with: {Dirs: [{Path: /nowhere, Topics: [{Name: $stage, Partitions: [0]}]}]}

DescribeLogDirs:
  before: *record
  with: {Topics: [{Topic: $me, Partitions: [0]}]}

CreatePartitions:
  before: [{topic: $me}]
  with: {TimeoutMs: 5000, Topics: [{Name: $me, Count: 2, Assignments: null}]}
  leave: [TimeoutMs, Topics.Count=2147483647]

CreateDelegationToken:
  own: true
  with: {MaxLifetimeMs: 1000}

RenewDelegationToken:
  with: {Hmac: x, RenewPeriodMs: 1000}

ExpireDelegationToken:
  with: {Hmac: x, ExpiryTimePeriodMs: 1000}

DescribeDelegationToken:
  with: {Owners: null}

DeleteGroups:
  before:
    - OffsetCommit: {GroupId: $me, Topics: [{Name: $stage, Partitions: [{PartitionIndex: 0, CommittedOffset: 5}]}]}
      version: 8
      given: true
  with: {GroupsNames: [$me]}
  leave: ["GroupsNames=[empty]"]

ElectLeaders:
  own: true
  before: [{topic: $me}]
  with: {ElectionType: 0, TopicPartitions: [{Topic: $me, Partitions: [0]}], TimeoutMs: 5000}
  leave: [TimeoutMs]

IncrementalAlterConfigs:
  before: [{topic: $me, configs: {retention.bytes: 1000000}}]
  with: {Resources: [{ResourceType: 2, ResourceName: $me, Configs: [{Name: retention.ms, ConfigOperation: 0, Value: "1000"}]}]}
  values: {Resources.Configs.ConfigOperation: [1, 2, 3]}
  leave:  # These make Kafka's controller resign, which stalls all test cases until the next election.
    - Resources.Configs.ConfigOperation=-2
    - Resources.Configs.ConfigOperation=-1
    - Resources.Configs.ConfigOperation=127
  after: *configs

AlterPartitionReassignments:
  before: [{topic: $me}]
  with: {TimeoutMs: 5000, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Replicas: [1]}]}]}
  leave: [TimeoutMs]

ListPartitionReassignments:
  with: {TimeoutMs: 5000, Topics: [{Name: $stage, PartitionIndexes: [0]}]}
  leave: [TimeoutMs]

OffsetDelete:
  before:
    - OffsetCommit: {GroupId: $me, Topics: [{Name: $stage, Partitions: [{PartitionIndex: 0, CommittedOffset: 5}]}]}
      version: 8
      given: true
  with: {GroupId: $me, Topics: [{Name: $stage, Partitions: [{PartitionIndex: 0}]}]}
  leave: [GroupId=empty]
  after:
    - OffsetFetch: {GroupId: $me, Topics: null}
      version: 7

DescribeClientQuotas:
  with: {Components: [{EntityType: client-id, MatchType: 0, Match: $me}]}

AlterClientQuotas:
  with: {ValidateOnly: true, Entries: [{Entity: [{EntityType: client-id, EntityName: $me}], Ops: [{Key: producer_byte_rate, Value: 1000}]}]}
  leave: [ValidateOnly]

DescribeUserScramCredentials:
  with: {Users: [{Name: $me}]}

AlterUserScramCredentials:
  with: {Deletions: [{Name: $me, Mechanism: 1}]}

DescribeQuorum:
  with: {Topics: [{TopicName: __cluster_metadata, Partitions: [{PartitionIndex: 0}]}]}

UpdateFeatures:
  own: true
  with: {timeoutMs: 5000, ValidateOnly: true, FeatureUpdates: [{Feature: nonsense.version, MaxVersionLevel: 1}]}
  leave: [timeoutMs, ValidateOnly]

DescribeCluster:
  with: {}
  values: {EndpointType: [2, 3]}

DescribeProducers:
  before:
    - topic: $me
    - Produce:
        Acks: -1
        TimeoutMs: 5000
        TopicData: [{Name: $me, PartitionData: [{Index: 0, Records: {ProducerId: 780000, ProducerEpoch: 2, BaseSequence: 0, Records: [{Value: a}]}}]}]
      version: 9
      given: true
  with: {Topics: [{Name: $me, PartitionIndexes: [0]}]}

UnregisterBroker:
  own: true
  with: {BrokerId: 99}
  leave: [BrokerId=1, BrokerId=0]

DescribeTransactions:
  before: *producer
  with: {TransactionalIds: [$me]}

ListTransactions:
  before: *producer
  with: {}
  values: {StateFilters: [[Empty], [Ongoing], [Nonsense]], ProducerIdFilters: [[$pid], [999999]], TransactionalIdPattern: ["c.*", "(", nonsense]}

ConsumerGroupHeartbeat:
  with: &consumer {GroupId: $me, MemberId: AAAAAAAAAAAAAAAAAAAAAQ, MemberEpoch: 0, RebalanceTimeoutMs: 5000, SubscribedTopicNames: [$stage], TopicPartitions: []}
  values: {ServerAssignor: [range, uniform, Range], SubscribedTopicRegex: ["(", "(?=a)", 'a\1'], MemberEpoch: [-3], RackId: [" "]}

ConsumerGroupDescribe:
  before: [{ConsumerGroupHeartbeat: *consumer, given: true}]
  with: {GroupIds: [$me]}

StreamsGroupHeartbeat:
  with: &streams_member
    GroupId: $me
    MemberId: AAAAAAAAAAAAAAAAAAAAAQ
    RebalanceTimeoutMs: 5000
    ProcessId: p
    Topology: {Subtopologies: [{SubtopologyId: "0", SourceTopics: [$stage]}]}
    ActiveTasks: []
    StandbyTasks: []
    WarmupTasks: []
  values: {MemberEpoch: [-3], RackId: [" "]}

StreamsGroupDescribe:
  before: [{StreamsGroupHeartbeat: *streams_member, given: true}]
  with: {GroupIds: [$me]}

GetTelemetrySubscriptions:
  with: {}

PushTelemetry:
  with: {ClientInstanceId: AAAAAAAAAAAAAAAAAAAAAQ, SubscriptionId: 1}

ListConfigResources:
  with: {ResourceTypes: [32]}

DescribeTopicPartitions:
  before: [{topic: $me, partitions: 3}]
  with: {Topics: [{Name: $me}]}
  values: {ResponsePartitionLimit: [1, 2], Cursor: [{TopicName: $me, PartitionIndex: 1}]}

AddRaftVoter:
  own: true
  with: {ClusterId: nonsense, TimeoutMs: 1000, VoterId: 99, VoterDirectoryId: AAAAAAAAAAAAAAAAAAAAAQ, Listeners: [{Name: CONTROLLER, Host: 127.0.0.1, Port: 1}]}
  leave: [ClusterId, TimeoutMs]

RemoveRaftVoter:
  own: true
  with: {ClusterId: nonsense, VoterId: 99, VoterDirectoryId: AAAAAAAAAAAAAAAAAAAAAQ}
  leave: [ClusterId]

ShareGroupHeartbeat:
  with: &sharer {GroupId: $me, MemberId: AAAAAAAAAAAAAAAAAAAAAQ, MemberEpoch: 0, SubscribedTopicNames: [$stage]}
  values: {RackId: [" "]}

ShareGroupDescribe:
  before: [{ShareGroupHeartbeat: *sharer, given: true}]
  with: {GroupIds: [$me]}

AlterShareGroupOffsets:
  with: &from_start {GroupId: $me, Topics: [{TopicName: $stage, Partitions: [{PartitionIndex: 0, StartOffset: 0}]}]}

DescribeShareGroupOffsets:
  before: [&started {AlterShareGroupOffsets: *from_start, given: true}]
  with: {Groups: [{GroupId: $me, Topics: [{TopicName: $stage, Partitions: [0]}]}]}
  leave: ["Groups.Topics.Partitions=[2147483647]"]

DeleteShareGroupOffsets:
  before: [*started]
  with: {GroupId: $me, Topics: [{TopicName: $stage}]}

ShareFetch:
  before: &holding
    - *started
    - ShareFetch: {GroupId: $me, MemberId: a, ShareSessionEpoch: 0, MaxWaitMs: 5000, MinBytes: 1, MaxBytes: 1000000, MaxRecords: 5, BatchSize: 5,
                   Topics: [{TopicId: $stage_id, Partitions: [{PartitionIndex: 0}]}]}
      given: true
  with: {GroupId: $me, MemberId: a, ShareSessionEpoch: 1, MaxWaitMs: 100, MinBytes: 1, MaxBytes: 1000000, MaxRecords: 5, BatchSize: 5,
         Topics: &accepted [{TopicId: $stage_id, Partitions: [{PartitionIndex: 0, AcknowledgementBatches: [{FirstOffset: 0, LastOffset: 4, AcknowledgeTypes: [1]}]}]}]}

ShareAcknowledge:
  before: *holding
  with: {GroupId: $me, MemberId: a, ShareSessionEpoch: 1, Topics: *accepted}
  values: {Topics.Partitions.AcknowledgementBatches.AcknowledgeTypes: [[2], [3], [4], [5], [1, 2, 3, 0, 1]]}
