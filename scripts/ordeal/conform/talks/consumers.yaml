# Groups that use the consumer protocol (KIP-848). They use the `range` assignor, so both brokers must compute the same assignment.

a-member-joins-and-leaves:
  about: ConsumerGroupHeartbeat
  why: The first response has the assignment, which is sent again only in response to a full request.
  steps:
    - &eager
      IncrementalAlterConfigs: {Resources: [{ResourceType: 32, ResourceName: $me, Configs: [{Name: consumer.assignment.interval.ms, ConfigOperation: 0, Value: "0"}]}]}
      given: true
    - settle: true
    - &a-joins
      ConsumerGroupHeartbeat: {GroupId: $me, MemberId: a, MemberEpoch: 0, RebalanceTimeoutMs: 9000, SubscribedTopicNames: [$stage], ServerAssignor: range, TopicPartitions: []}
    - ConsumerGroupHeartbeat: {GroupId: $me, MemberId: a, MemberEpoch: 2, TopicPartitions: &both [{TopicId: $stage_id, Partitions: [0, 1]}]}
    - ConsumerGroupHeartbeat: {GroupId: $me, MemberId: a, MemberEpoch: 2, RebalanceTimeoutMs: 9000, SubscribedTopicNames: [$stage], TopicPartitions: *both}
    - &described
      ConsumerGroupDescribe: {GroupIds: [$me], IncludeAuthorizedOperations: true}
    - &listed
      ListGroups: {}
    - &a-leaves
      ConsumerGroupHeartbeat: {GroupId: $me, MemberId: a, MemberEpoch: -1}
    - *described
    - *listed
    - *a-leaves

a-partition-changes-hands:
  about: ConsumerGroupHeartbeat
  why: A partition is assigned to the second member only after the first has reported that it revoked it.
  steps:
    - *eager
    - settle: true
    - *a-joins
    - &b-joins
      ConsumerGroupHeartbeat: {GroupId: $me, MemberId: b, MemberEpoch: 0, RebalanceTimeoutMs: 9000, SubscribedTopicNames: [$stage], TopicPartitions: []}
    - &a-beats
      ConsumerGroupHeartbeat: {GroupId: $me, MemberId: a, MemberEpoch: 2}
    - &b-beats
      ConsumerGroupHeartbeat: {GroupId: $me, MemberId: b, MemberEpoch: 3}
    - *described
    - ConsumerGroupHeartbeat: {GroupId: $me, MemberId: a, MemberEpoch: 2, TopicPartitions: *both}
    - &a-lets-go
      ConsumerGroupHeartbeat: {GroupId: $me, MemberId: a, MemberEpoch: 2, TopicPartitions: &first [{TopicId: $stage_id, Partitions: [0]}]}
    - *b-beats
    - *described

epochs-that-are-not-its-own:
  about: ConsumerGroupHeartbeat
  why: The previous epoch is accepted from a member that owns only partitions assigned to it. Epoch 0 is always accepted.
  steps:
    - *eager
    - settle: true
    - *a-joins
    - *b-joins
    - *a-beats
    - *a-lets-go
    - *a-lets-go
    - *a-beats
    - ConsumerGroupHeartbeat: {GroupId: $me, MemberId: a, MemberEpoch: 2, TopicPartitions: *both}
    - ConsumerGroupHeartbeat: {GroupId: $me, MemberId: a, MemberEpoch: 1, TopicPartitions: *first}
    - ConsumerGroupHeartbeat: {GroupId: $me, MemberId: a, MemberEpoch: 4, TopicPartitions: *first}
    - ConsumerGroupHeartbeat: {GroupId: $me, MemberId: nobody, MemberEpoch: 3}
    - *a-joins

too-slow-to-let-go:
  about: ConsumerGroupHeartbeat
  versions: 1
  why: Heartbeats do not keep a member in the group after its rebalance timeout has expired.
  steps:
    - *eager
    - settle: true
    - ConsumerGroupHeartbeat: {GroupId: $me, MemberId: a, MemberEpoch: 0, RebalanceTimeoutMs: 500, SubscribedTopicNames: [$stage], ServerAssignor: range, TopicPartitions: []}
    - *b-joins
    - *a-beats
    - ConsumerGroupHeartbeat: {GroupId: $me, MemberId: a, MemberEpoch: 2}
      until: {ErrorCode: 25}
    - *b-beats

assignments-are-put-off:
  about: ConsumerGroupHeartbeat
  versions: 1
  why: Within the group's assignment interval a new member gets no partitions, but a member that unsubscribes loses its partitions.
  steps:
    - IncrementalAlterConfigs: {Resources: [{ResourceType: 32, ResourceName: $me, Configs: [{Name: consumer.assignment.interval.ms, ConfigOperation: 0, Value: "15000"},
                                                                                          {Name: consumer.heartbeat.interval.ms, ConfigOperation: 0, Value: "7000"}]}]}
      given: true
    - settle: true
    - *a-joins
    - *b-joins
    - *described
    - ConsumerGroupHeartbeat: {GroupId: $me, MemberId: a, MemberEpoch: 2, SubscribedTopicNames: []}
    - ConsumerGroupHeartbeat: {GroupId: $me, MemberId: a, MemberEpoch: 2, TopicPartitions: []}
    - *described

a-topic-comes-and-grows:
  about: ConsumerGroupHeartbeat
  versions: 1
  steps:
    - *eager
    - settle: true
    - ConsumerGroupHeartbeat: {GroupId: $me, MemberId: a, MemberEpoch: 0, RebalanceTimeoutMs: 9000, SubscribedTopicNames: [$me], TopicPartitions: []}
    - topic: $me
    - ConsumerGroupHeartbeat: {GroupId: $me, MemberId: a, MemberEpoch: 2}
      until: {MemberEpoch: 3}
    - CreatePartitions: {Topics: [{Name: $me, Count: 2, Assignments: null}], TimeoutMs: 9000}
      given: true
    - ConsumerGroupHeartbeat: {GroupId: $me, MemberId: a, MemberEpoch: 3}
      until: {MemberEpoch: 4}
    - *described

by-a-pattern:
  about: ConsumerGroupHeartbeat
  versions: 1
  why: The pattern must match the entire topic name.
  steps:
    - *eager
    - topic: $me
    - topic: $me-not
      as: other
    - ConsumerGroupHeartbeat: {GroupId: $me, MemberId: a, MemberEpoch: 0, RebalanceTimeoutMs: 9000, SubscribedTopicRegex: "(?i)$me[0-9]*", TopicPartitions: []}
      until: {MemberEpoch: 2}
    - *described
    - OffsetDelete: {GroupId: $me, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0}]}, {Name: $me-not, Partitions: [{PartitionIndex: 0}]}]}
    - ConsumerGroupHeartbeat: {GroupId: $me, MemberId: a, MemberEpoch: 2, SubscribedTopicRegex: "["}
    - ConsumerGroupHeartbeat: {GroupId: $me, MemberId: a, MemberEpoch: 2, SubscribedTopicRegex: ""}
    - *described

a-static-member-is-succeeded:
  about: ConsumerGroupHeartbeat
  why: A static member can be replaced only after it has left, and the epoch does not change.
  steps:
    - *eager
    - settle: true
    - ConsumerGroupHeartbeat: {GroupId: $me, MemberId: a, InstanceId: one, MemberEpoch: 0, RebalanceTimeoutMs: 9000, SubscribedTopicNames: [$stage], TopicPartitions: []}
    - &successor
      ConsumerGroupHeartbeat: {GroupId: $me, MemberId: b, InstanceId: one, MemberEpoch: 0, RebalanceTimeoutMs: 9000, SubscribedTopicNames: [$stage], TopicPartitions: []}
    - ConsumerGroupHeartbeat: {GroupId: $me, MemberId: a, InstanceId: one, MemberEpoch: -2}
    - *described
    - *successor
    - *successor
    - ConsumerGroupHeartbeat: {GroupId: $me, MemberId: a, InstanceId: one, MemberEpoch: 2}
    - ConsumerGroupHeartbeat: {GroupId: $me, MemberId: a, InstanceId: two, MemberEpoch: 2}
    - LeaveGroup: {GroupId: $me, Members: [{MemberId: "", GroupInstanceId: one}, {MemberId: nobody}]}
    - *described

commits-by-epoch:
  about: OffsetCommit
  versions: 8-
  why: An old epoch is valid for the partitions that the member has owned since that epoch (KIP-1251).
  steps:
    - *eager
    - settle: true
    - *a-joins
    - *b-joins
    - *a-beats
    - OffsetCommit: {GroupId: $me, GenerationIdOrMemberEpoch: 2, MemberId: a, Topics: &of-1 [{Name: $stage, TopicId: $stage_id, Partitions: [{PartitionIndex: 1, CommittedOffset: 5}]}]}
    - *a-lets-go
    - OffsetCommit: {GroupId: $me, GenerationIdOrMemberEpoch: 2, MemberId: a, Topics: *of-1}
    - OffsetCommit: {GroupId: $me, GenerationIdOrMemberEpoch: 2, MemberId: a, Topics: &of-0 [{Name: $stage, TopicId: $stage_id, Partitions: [{PartitionIndex: 0, CommittedOffset: 5}]}]}
    - OffsetCommit: {GroupId: $me, GenerationIdOrMemberEpoch: 1, MemberId: a, Topics: *of-0}
    - OffsetCommit: {GroupId: $me, GenerationIdOrMemberEpoch: 4, MemberId: a, Topics: *of-0}
    - OffsetCommit: {GroupId: $me, GenerationIdOrMemberEpoch: 3, MemberId: a, Topics: *of-1}
    - OffsetCommit: {GroupId: $me, GenerationIdOrMemberEpoch: 3, MemberId: nobody, Topics: *of-0}
    - OffsetCommit: {GroupId: $me, GenerationIdOrMemberEpoch: -1, Topics: *of-0}

offsets-are-asked-by-epoch:
  about: OffsetFetch
  versions: 9-
  steps:
    - *a-joins
    - OffsetFetch: {Groups: [{GroupId: $me, MemberId: a, MemberEpoch: 2, Topics: &asked [{Name: $stage, TopicId: $stage_id, PartitionIndexes: [0]}]}]}
    - OffsetFetch: {Groups: [{GroupId: $me, MemberId: a, MemberEpoch: 1, Topics: *asked}]}
    - OffsetFetch: {Groups: [{GroupId: $me, MemberId: nobody, MemberEpoch: 2, Topics: *asked}]}
    - OffsetFetch: {Groups: [{GroupId: $me, Topics: *asked}]}

tools-of-classic-groups:
  about: DescribeGroups
  versions: 5-
  why: The classic APIs do not describe a consumer group, and delete it only when it is empty.
  steps:
    - *a-joins
    - DescribeGroups: {Groups: [$me]}
    - ListGroups: {TypesFilter: [classic]}
    - ListGroups: {TypesFilter: [Consumer], StatesFilter: [stable]}
    - Heartbeat: {GroupId: $me, GenerationId: 2, MemberId: a}
    - DeleteGroups: {GroupsNames: [$me]}
    - *a-leaves
    - DeleteGroups: {GroupsNames: [$me]}
    - *described

upgrade-and-downgrade:
  about: ConsumerGroupDescribe
  why: A classic member stays in the group while a member that uses the consumer protocol joins and leaves.
  steps:
    - *eager
    - settle: true
    - JoinGroup: {GroupId: $me, SessionTimeoutMs: 10000, RebalanceTimeoutMs: 9000, ProtocolType: consumer, Protocols: &of-nothing [{Name: range, Metadata: "hex:000000000000ffffffff"}]}
      version: 3
      keep: {old: MemberId}
    - SyncGroup: {GroupId: $me, GenerationId: 1, MemberId: $old, Assignments: [{MemberId: $old, Assignment: "hex:000000000000ffffffff"}]}
      version: 3
    - *described
    - *a-joins
    - *described
    - Heartbeat: {GroupId: $me, GenerationId: 1, MemberId: $old}
    - JoinGroup: {GroupId: $me, SessionTimeoutMs: 10000, RebalanceTimeoutMs: 9000, ProtocolType: consumer, MemberId: $old, Protocols: *of-nothing}
    - SyncGroup: {GroupId: $me, GenerationId: 2, MemberId: $old, ProtocolType: consumer, ProtocolName: sticky}
    - SyncGroup: {GroupId: $me, GenerationId: 2, MemberId: $old, ProtocolType: consumer, ProtocolName: range}
    - Heartbeat: {GroupId: $me, GenerationId: 2, MemberId: $old}
    - Heartbeat: {GroupId: $me, GenerationId: 1, MemberId: $old}
    - JoinGroup: {GroupId: $me, SessionTimeoutMs: 10000, RebalanceTimeoutMs: 9000, ProtocolType: connect, Protocols: *of-nothing}
    - JoinGroup: {GroupId: $me, SessionTimeoutMs: 10000, RebalanceTimeoutMs: 9000, ProtocolType: consumer, Protocols: *of-nothing}
    - *a-leaves
    - *listed
    - Heartbeat: {GroupId: $me, GenerationId: 2, MemberId: $old}
    - JoinGroup: {GroupId: $me, SessionTimeoutMs: 10000, RebalanceTimeoutMs: 9000, ProtocolType: consumer, MemberId: $old, Protocols: *of-nothing}

no-upgrade-of-other-protocols:
  about: ConsumerGroupHeartbeat
  versions: 1
  steps:
    - JoinGroup: {GroupId: $me, SessionTimeoutMs: 10000, RebalanceTimeoutMs: 9000, ProtocolType: connect, Protocols: *of-nothing}
      version: 3
    - *a-joins
    - *a-beats
    - *listed

an-empty-group-changes-its-protocol:
  about: ConsumerGroupHeartbeat
  versions: 1
  why: The group's committed offsets are preserved.
  steps:
    - OffsetCommit: {GroupId: $me, GenerationIdOrMemberEpoch: -1, Topics: *of-0}
    - *a-joins
    - *a-leaves
    - JoinGroup: {GroupId: $me, SessionTimeoutMs: 10000, RebalanceTimeoutMs: 9000, ProtocolType: consumer, Protocols: *of-nothing}
      version: 3
    - *listed
    - OffsetFetch: {Groups: [{GroupId: $me, Topics: *asked}]}

transactional-commit-in-another-epoch:
  about: TxnOffsetCommit
  versions: 5-
  why: From version 6, a wrong member epoch and a missing group have their own errors (KIP-1319).
  steps:
    - InitProducerId: {TransactionalId: $me, TransactionTimeoutMs: 60000}
      version: 5
      keep: {pid: ProducerId, epoch: ProducerEpoch}
    - TxnOffsetCommit: &staged {TransactionalId: $me, GroupId: $me, ProducerId: $pid, ProducerEpoch: $epoch, GenerationIdOrMemberEpoch: 2, MemberId: a,
                                Topics: [{Name: $stage, TopicId: $stage_id, Partitions: [{PartitionIndex: 0, CommittedOffset: 5}]}]}
    - *eager
    - settle: true
    - *a-joins
    - TxnOffsetCommit: {<<: *staged, GenerationIdOrMemberEpoch: 1}
    - TxnOffsetCommit: {<<: *staged, GenerationIdOrMemberEpoch: 3}
    - TxnOffsetCommit: *staged
