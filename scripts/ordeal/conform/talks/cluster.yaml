# Three brokers: which broker handles a request, and what a failover changes. Replicas are assigned explicitly, so the first one leads.

asked-of-a-follower:
  about: Produce
  versions: 3,9,13
  nodes: 3
  why: The response names the leader in the versions that have a field for it.
  steps:
    - &make
      CreateTopics: {timeoutMs: 5000, Topics: [{Name: $me, NumPartitions: -1, ReplicationFactor: -1, Assignments: [{PartitionIndex: 0, BrokerIds: [$n1, $n2, $n3]}]}]}
      version: 7
      keep: {id: Topics.0.TopicId}
      given: true
    - &everywhere
      ListOffsets: {ReplicaId: -1, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Timestamp: -1}]}]}
      version: 7
      patience: 30
      given: true
    - Metadata: {Topics: [{Name: $me}], AllowAutoTopicCreation: false}
      version: 9
      via: follower
      to: $n2
      until: {Topics.0.Partitions.0.LeaderId: $n1}
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {Records: [{Value: a}]}}]}]}
      via: follower
    - ListOffsets: {ReplicaId: -1, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Timestamp: -1}]}]}
      via: follower

read-from-a-follower:
  about: Fetch
  versions: 4,10,11,12
  nodes: 3
  steps:
    - *make
    - *everywhere
    - DescribeProducers: {Topics: [{Name: $me, PartitionIndexes: [0]}]}
      via: follower
      to: $n3
      patience: 30
    - Fetch: {MaxWaitMs: 50, MinBytes: 1, MaxBytes: 100000, Topics: [{Topic: $me, TopicId: $id, Partitions: [{Partition: 0, FetchOffset: 0, PartitionMaxBytes: 100000}]}]}
      via: follower

producers-known-to-a-follower:
  about: DescribeProducers
  nodes: 3
  why: The tool that finds hanging transactions queries every broker.
  steps:
    - *make
    - *everywhere
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, PartitionData: [{Index: 0, Records: {ProducerId: 793000, ProducerEpoch: 0, BaseSequence: 0, Records: [{Value: a}]}}]}]}
      version: 9
    - wait: 0.7
    - DescribeProducers: {Topics: [{Name: $me, PartitionIndexes: [0]}]}
      via: follower
      to: $n2

asked-of-another-coordinator:
  about: OffsetCommit
  versions: 2,9
  nodes: 3
  steps:
    - FindCoordinator: {Key: $me, KeyType: 0}
      version: 3
      keep: {coordinator: NodeId}
    - OffsetCommit: {GroupId: $me, Topics: [{Name: $stage, Partitions: [{PartitionIndex: 0, CommittedOffset: 5}]}]}
      via: stranger
      to: not $coordinator
    - OffsetFetch: {GroupId: $me, Topics: [{Name: $stage, PartitionIndexes: [0]}]}
      version: 7
      via: stranger
    - OffsetCommit: {GroupId: $me, Topics: [{Name: $stage, Partitions: [{PartitionIndex: 0, CommittedOffset: 5}]}]}
      via: coordinator
      to: $coordinator

administered-at-a-follower:
  about: DeleteRecords
  nodes: 3
  steps:
    - *make
    - *everywhere
    - DescribeProducers: {Topics: [{Name: $me, PartitionIndexes: [0]}]}
      via: follower
      to: $n2
      patience: 30
    - DeleteRecords: {TimeoutMs: 5000, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Offset: 0}]}]}
      via: follower
    - OffsetForLeaderEpoch: {ReplicaId: -1, Topics: [{Topic: $me, Partitions: [{Partition: 0, LeaderEpoch: 0}]}]}
      via: follower
    - WriteTxnMarkers: {Markers: [{ProducerId: 797000, Topics: [{Name: $me, PartitionIndexes: [0]}]}]}
      via: follower

group-of-another-coordinator:
  about: OffsetFetch
  nodes: 3
  steps:
    - FindCoordinator: {Key: $me, KeyType: 0}
      version: 3
      keep: {coordinator: NodeId}
    - OffsetFetch: {GroupId: $me, Topics: [{Name: $stage, PartitionIndexes: [0]}], Groups: [{GroupId: $me, Topics: null}]}
      to: not $coordinator
    - JoinGroup: {GroupId: $me, SessionTimeoutMs: 10000, RebalanceTimeoutMs: 1000, ProtocolType: consumer, Protocols: [{Name: range, Metadata: m}]}
    - SyncGroup: {GroupId: $me, GenerationId: 1, MemberId: nobody, ProtocolType: consumer, ProtocolName: range}
    - Heartbeat: {GroupId: $me, GenerationId: 1, MemberId: nobody}
    - LeaveGroup: {GroupId: $me, Members: [{MemberId: nobody}]}
    - DescribeGroups: {Groups: [$me], IncludeAuthorizedOperations: true}
    - DeleteGroups: {GroupsNames: [$me]}
    - OffsetDelete: {GroupId: $me, Topics: [{Name: $stage, Partitions: [{PartitionIndex: 0}]}]}
    - TxnOffsetCommit: {TransactionalId: $me, GroupId: $me, ProducerId: 797000, Topics: [{Name: $stage, TopicId: $stage_id, Partitions: [{PartitionIndex: 0}]}]}

transaction-of-another-coordinator:
  about: InitProducerId
  nodes: 3
  steps:
    - FindCoordinator: {Key: $me, KeyType: 1}
      version: 3
      keep: {coordinator: NodeId}
    - InitProducerId: {TransactionalId: $me, TransactionTimeoutMs: 60000}
      to: not $coordinator
    - AddPartitionsToTxn: {V3AndBelowTransactionalId: $me, V3AndBelowProducerId: 797000, V3AndBelowTopics: [{Name: $stage, Partitions: [0]}]}
      version: 3
    - AddOffsetsToTxn: {TransactionalId: $me, ProducerId: 797000, GroupId: $me}
    - EndTxn: {TransactionalId: $me, ProducerId: 797000}
    - DescribeTransactions: {TransactionalIds: [$me]}

minimum-of-a-new-cluster:
  about: DescribeConfigs
  versions: 4
  nodes: 3
  steps:
    - DescribeConfigs: {Resources: [{ResourceType: 2, ResourceName: $stage, ConfigurationKeys: [min.insync.replicas]}]}

leader-killed:
  about: Metadata
  versions: 9
  nodes: 3
  why: The next replica becomes leader with the next epoch, and it has the records.
  steps:
    - *make
    - *everywhere
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, PartitionData: [{Index: 0, Records: {Records: [{Value: a}]}}]}]}
      version: 9
    - kill: $n1
    - Metadata: {Topics: [{Name: $me}], AllowAutoTopicCreation: false}
      via: second
      to: $n2
      until: {Topics.0.Partitions.0.LeaderId: $n2, Topics.0.Partitions.0.IsrNodes: [$n2, $n3]}
      patience: 40
    - Fetch: {MaxWaitMs: 500, MinBytes: 1, MaxBytes: 100000, Topics: [{Topic: $me, Partitions: [{Partition: 0, CurrentLeaderEpoch: 1, FetchOffset: 0, PartitionMaxBytes: 100000}]}]}
      version: 12
      via: second
      until: {Responses.0.Partitions.0.HighWatermark: 1}
    - Fetch: {MaxWaitMs: 500, MinBytes: 1, MaxBytes: 100000, Topics: [{Topic: $me, Partitions: [{Partition: 0, CurrentLeaderEpoch: 0, FetchOffset: 0, PartitionMaxBytes: 100000}]}]}
      version: 12
      via: second
    - Fetch: {MaxWaitMs: 500, MinBytes: 1, MaxBytes: 100000, Topics: [{TopicId: $id, Partitions: [{Partition: 0, CurrentLeaderEpoch: 0, FetchOffset: 0, PartitionMaxBytes: 100000}]}]}
      via: second
    - OffsetForLeaderEpoch: {ReplicaId: -1, Topics: [{Topic: $me, Partitions: [{Partition: 0, CurrentLeaderEpoch: 1, LeaderEpoch: 0}]}]}
      via: second
    - start: $n1
    - &whole
      Metadata: {Topics: [{Name: $me}], AllowAutoTopicCreation: false}
      via: second
      to: $n2
      until: {Topics.0.Partitions.0.IsrNodes: [$n1, $n2, $n3]}
      patience: 40

too-few-in-sync:
  about: Produce
  versions: 9
  nodes: 3
  steps:
    - CreateTopics: {timeoutMs: 5000, Topics: [{Name: $me, NumPartitions: -1, ReplicationFactor: -1, Assignments: [{PartitionIndex: 0, BrokerIds: [$n1, $n2, $n3]}], Configs: [{Name: min.insync.replicas, Value: "3"}]}]}
      version: 7
      given: true
    - *everywhere
    - kill: $n3
    - Produce: {Acks: -1, TimeoutMs: 50, TopicData: [{Name: $me, PartitionData: [{Index: 0, Records: {Records: [{Value: a}]}}]}]}
    - Metadata: {Topics: [{Name: $me}], AllowAutoTopicCreation: false}
      version: 9
      until: {Topics.0.Partitions.0.IsrNodes: [$n1, $n2]}
      patience: 40
    - wait: 1  # Kafka reports a change to clients before its partitions have applied it.
    - Produce: &one {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, PartitionData: [{Index: 0, Records: {Records: [{Value: a}]}}]}]}
    - Produce: {Acks: 1, TimeoutMs: 5000, TopicData: [{Name: $me, PartitionData: [{Index: 0, Records: {Records: [{Value: a}]}}]}]}
    - start: $n3
    - *whole
    - Produce: *one
      patience: 30

elections:
  about: ElectLeaders
  versions: 2
  nodes: 3
  why: The failed broker is the preferred leader of three partitions and the only replica of a fourth.
  steps:
    - CreateTopics:
        timeoutMs: 5000
        Topics:
          - {Name: $me, NumPartitions: -1, ReplicationFactor: -1, Assignments: [{PartitionIndex: 0, BrokerIds: &third-first [$n3, $n1, $n2]}, {PartitionIndex: 1, BrokerIds: *third-first}, {PartitionIndex: 2, BrokerIds: *third-first}]}
          - {Name: $me-alone, NumPartitions: -1, ReplicationFactor: -1, Assignments: [{PartitionIndex: 0, BrokerIds: [$n3]}]}
      given: true
    - settle: true
    - kill: $n3
    - Metadata: {Topics: [{Name: $me-alone}], AllowAutoTopicCreation: false}
      until: {Topics.0.Partitions.0.LeaderId: -1}
      patience: 40
    - DescribeTopicPartitions: {Topics: [{Name: $me-alone}]}
    - DescribeCluster: {IncludeFencedBrokers: true}
    - *everywhere
    - ListOffsets: {ReplicaId: -1, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, CurrentLeaderEpoch: 0, Timestamp: -1}]}]}
    - OffsetForLeaderEpoch: {ReplicaId: -1, Topics: [{Topic: $me, Partitions: [{Partition: 0, CurrentLeaderEpoch: 0, LeaderEpoch: 0}]}]}
    - ElectLeaders: {TimeoutMs: 30000, TopicPartitions: [{Topic: $me, Partitions: [0]}]}
      within: 40
    - ElectLeaders: {TimeoutMs: 5000, ElectionType: 1, TopicPartitions: [{Topic: $me-alone, Partitions: [0]}]}
    - UnregisterBroker: {BrokerId: $n3}
    - start: $n3
    - Metadata: {Topics: [{Name: $me}], AllowAutoTopicCreation: false}
      until: {Topics.0.Partitions.0.IsrNodes: *third-first, Topics.0.Partitions.1.IsrNodes: *third-first, Topics.0.Partitions.2.IsrNodes: *third-first}
      patience: 60
    - ElectLeaders: {TimeoutMs: 5000, TopicPartitions: [{Topic: $me, Partitions: [0]}]}
      version: 0
    - ElectLeaders: {TimeoutMs: 5000, TopicPartitions: [{Topic: $me, Partitions: [1]}]}
      version: 1
    - ElectLeaders: {TimeoutMs: 5000, TopicPartitions: [{Topic: $me, Partitions: [2]}]}
