# Partition reassignment and follower fetching.

replace-the-leader:
  about: AlterPartitionReassignments
  nodes: 3
  why: The records move with the partition, and the leader epoch increases once.
  steps:
    - &make
      CreateTopics: {timeoutMs: 5000, Topics: [{Name: $me, NumPartitions: -1, ReplicationFactor: -1, Assignments: [{PartitionIndex: 0, BrokerIds: [$n1, $n2]}]}]}
      version: 7
      given: true
    - &served
      ListOffsets: {ReplicaId: -1, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Timestamp: -1}]}]}
      version: 7
      patience: 30
      given: true
    - Produce: {Acks: -1, TimeoutMs: 10000, TopicData: [{Name: $me, PartitionData: [{Index: 0, Records: {Records: [{Value: a}, {Value: b}]}}]}]}
      version: 9
      given: true
    - AlterPartitionReassignments: {Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Replicas: [$n3, $n2]}]}]}
    - Metadata: &described {Topics: [{Name: $me}], AllowAutoTopicCreation: false}
      version: 9
      until: {Topics.0.Partitions.0.LeaderId: $n3}
      patience: 30
    - &listed
      ListPartitionReassignments: {Topics: [{Name: $me, PartitionIndexes: [0]}]}
    - ListOffsets: {ReplicaId: -1, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Timestamp: -1}]}]}
      version: 7
      via: newcomer
      to: $n3
      until: {Topics.0.Partitions.0.Offset: 2}
      patience: 30

reorder-shrink-and-grow:
  about: AlterPartitionReassignments
  versions: 1
  nodes: 3
  why: Reordering replicas causes no election, only removing a replica increases the epoch, and a request can forbid a change of the replication factor.
  steps:
    - *make
    - *served
    - AlterPartitionReassignments: {AllowReplicationFactorChange: false, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Replicas: [$n1]}]}]}
    - AlterPartitionReassignments: {AllowReplicationFactorChange: false, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Replicas: [$n2, $n1]}]}]}
    - Metadata: *described
      until: {Topics.0.Partitions.0.ReplicaNodes.0: $n2}
    - AlterPartitionReassignments: {Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Replicas: [$n1]}]}]}
    - Metadata: *described
      until: {Topics.0.Partitions.0.LeaderEpoch: 1}
    - AlterPartitionReassignments: {Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Replicas: [$n1, $n3]}]}]}
    - Metadata: *described
      until: {Topics.0.Partitions.0.IsrNodes: [$n1, $n3]}
      patience: 30
    - *listed

list-and-cancel:
  about: ListPartitionReassignments
  nodes: 3
  why: A reassignment to a broker that is down stays in progress until it is cancelled.
  steps:
    - *make
    - *served
    - kill: $n3
    - AlterPartitionReassignments: {Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Replicas: [$n1, $n3]}]}]}
      within: 70
    - *listed
    - ListPartitionReassignments: {Topics: [{Name: $me, PartitionIndexes: [1]}]}
    - &cancel
      AlterPartitionReassignments: {Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Replicas: null}]}]}
    - *listed
    - *cancel
    - Metadata: *described
      until: {Topics.0.Partitions.0.LeaderEpoch: 1}
    - start: $n3

to-the-one-directory:
  about: AlterReplicaLogDirs
  why: Moving a replica to its current directory succeeds, and a partition that does not exist is reported as unknown.
  steps:
    - topic: $me
    - DescribeLogDirs: {Topics: [{Topic: $me, Partitions: [0]}]}
      keep: {folder: Results.0.LogDir}
      given: true
    - AlterReplicaLogDirs: {Dirs: [{Path: $folder, Topics: [{Name: $me, Partitions: [0]}]}]}
    - AlterReplicaLogDirs: {Dirs: [{Path: $folder, Topics: [{Name: $me, Partitions: [7]}]}]}

sent-to-the-rack:
  about: Fetch
  versions: 11-
  nodes: 3
  own: true
  why: The leader returns the follower in the consumer's rack, without records. It serves the fetch itself for its own rack, for a rack without a replica, and for offsets that no follower has.
  steps:
    - CreateTopics: {timeoutMs: 5000, Topics: [{Name: $me, NumPartitions: -1, ReplicationFactor: -1, Assignments: [{PartitionIndex: 0, BrokerIds: [$n1, $n2]}]}]}
      version: 7
      keep: {id: Topics.0.TopicId}
      given: true
    - *served
    - Produce: {Acks: -1, TimeoutMs: 10000, TopicData: [{Name: $me, PartitionData: [{Index: 0, Records: {Records: [{Value: a, Timestamp: 5}]}}]}]}
      version: 9
      given: true
    - Fetch: &nearby {RackId: r2, MaxWaitMs: 50, MinBytes: 1, MaxBytes: 100000, Topics: &all [{Topic: $me, TopicId: $id, Partitions: [{Partition: 0, FetchOffset: 0, PartitionMaxBytes: 100000}]}]}
    - Fetch: *nearby
      via: follower
      to: $n2
      until: {Responses.0.Partitions.0.HighWatermark: 1}
    - Fetch: {RackId: r1, MaxWaitMs: 50, MinBytes: 1, MaxBytes: 100000, Topics: *all}
    - Fetch: {RackId: r3, MaxWaitMs: 50, MinBytes: 1, MaxBytes: 100000, Topics: *all}
    - Fetch: {RackId: r2, MaxWaitMs: 50, MinBytes: 1, MaxBytes: 100000, Topics: [{Topic: $me, TopicId: $id, Partitions: [{Partition: 0, FetchOffset: 9, PartitionMaxBytes: 100000}]}]}
    - Fetch: {RackId: r2, MaxWaitMs: 50, MinBytes: 1, MaxBytes: 100000, Topics: [{Topic: $me, TopicId: $id, Partitions: [{Partition: 0, CurrentLeaderEpoch: 7, FetchOffset: 0, PartitionMaxBytes: 100000}]}]}
      via: follower
