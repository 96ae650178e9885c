# Streams groups (KIP-1071). Where two members share tasks, there is one task, so both brokers must compute the same assignment.

a-streams-member-joins-and-leaves:
  about: StreamsGroupHeartbeat
  why: The first response has the tasks. An empty group retains its topology.
  steps:
    - &eager
      IncrementalAlterConfigs: {Resources: [{ResourceType: 32, ResourceName: $me, Configs: [
        {Name: streams.assignment.interval.ms, ConfigOperation: 0, Value: "0"},
        {Name: streams.initial.rebalance.delay.ms, ConfigOperation: 0, Value: "0"},
        {Name: streams.num.standby.replicas, ConfigOperation: 0, Value: "1"}]}]}
      given: true
    - settle: true
    - &a-joins
      StreamsGroupHeartbeat: &a
        GroupId: $me
        MemberId: a
        MemberEpoch: 0
        RebalanceTimeoutMs: 9000
        ProcessId: p
        ClientTags: [{Key: zone, Value: north}]
        Topology: {Epoch: 1, Subtopologies: [{SubtopologyId: "0", SourceTopics: [$stage]}]}
        ActiveTasks: []
        StandbyTasks: []
        WarmupTasks: []
    - StreamsGroupHeartbeat: &a-owns-both
        {GroupId: $me, MemberId: a, MemberEpoch: 2, ActiveTasks: [{SubtopologyId: "0", Partitions: [0, 1]}], StandbyTasks: [], WarmupTasks: []}
    - StreamsGroupHeartbeat: {GroupId: $me, MemberId: a, MemberEpoch: 2, TaskOffsets: [{SubtopologyId: "0", Partition: 1, Offset: 5}]}
    - &described
      StreamsGroupDescribe: {GroupIds: [$me], IncludeAuthorizedOperations: true, IncludeTopologyDescription: true}
    - &listed
      ListGroups: {}
    - &a-leaves
      StreamsGroupHeartbeat: {GroupId: $me, MemberId: a, MemberEpoch: -1}
    - *described
    - *listed
    - *a-leaves
    - *a-joins
    - &deleted
      DeleteGroups: {GroupsNames: [$me]}
    - *a-leaves
    - *deleted
    - *described

the-first-tasks-are-delayed:
  about: StreamsGroupHeartbeat
  why: The first member of an empty group gets no tasks during the initial delay.
  steps:
    - IncrementalAlterConfigs: {Resources: [{ResourceType: 32, ResourceName: $me, Configs: [
        {Name: streams.initial.rebalance.delay.ms, ConfigOperation: 0, Value: "600000"},
        {Name: streams.rack.aware.assignment.tags, ConfigOperation: 0, Value: "zone,rack"}]}]}
      given: true
    - settle: true
    - *a-joins
    - *described

internal-topics-are-created:
  about: StreamsGroupHeartbeat
  versions: 1
  why: A repartition topic and a changelog get the partitions of their input, and their own settings.
  steps:
    - *eager
    - settle: true
    - StreamsGroupHeartbeat:
        <<: *a
        Topology:
          Subtopologies:
            - {SubtopologyId: "0", SourceTopics: [$stage], RepartitionSinkTopics: [$me]}
            - SubtopologyId: "1"
              RepartitionSourceTopics: [{Name: $me, ReplicationFactor: 1, TopicConfigs: [{Key: retention.ms, Value: "-1"}]}]
    - Metadata: {Topics: [{Name: $me}], AllowAutoTopicCreation: false}
      until: {Topics.0.ErrorCode: 0}
      given: true
    - StreamsGroupHeartbeat: {GroupId: $me, MemberId: a, MemberEpoch: 2}
      until: {MemberEpoch: 3}
    - *described
    - DescribeConfigs: {Resources: [{ResourceType: 2, ResourceName: $me, ConfigurationKeys: [retention.ms]}]}

topics-that-do-not-fit:
  about: StreamsGroupHeartbeat
  versions: 1
  why: The group is not ready while a source topic is missing, or has another number of partitions than the topic that it is joined with.
  steps:
    - *eager
    - settle: true
    - StreamsGroupHeartbeat:
        <<: *a
        Topology: {Subtopologies: [{SubtopologyId: "0", SourceTopics: [$stage, $me], CopartitionGroups: [{SourceTopics: [0, 1]}]}]}
    - *described
    - topic: $me
      partitions: 1
    - StreamsGroupHeartbeat: {GroupId: $me, MemberId: a, MemberEpoch: 2}
      until: {MemberEpoch: 3}
    - CreatePartitions: {Topics: [{Name: $me, Count: 2, Assignments: null}], TimeoutMs: 5000}
      given: true
    - StreamsGroupHeartbeat: {GroupId: $me, MemberId: a, MemberEpoch: 3}
      until: {MemberEpoch: 4}

topologies-that-are-refused:
  about: StreamsGroupHeartbeat
  versions: 1
  why: A topology must be complete and must be that of the group. An earlier one is only reported as stale.
  steps:
    - *eager
    - settle: true
    - StreamsGroupHeartbeat: {<<: *a, Topology: {Subtopologies: [{SubtopologyId: "0", SourceTopics: [__consumer_offsets]}]}}
    - StreamsGroupHeartbeat: {<<: *a, Topology: {Subtopologies: [{SubtopologyId: "0", SourceTopics: [a/b]}]}}
    - StreamsGroupHeartbeat: {<<: *a, Topology: {Subtopologies: [{SubtopologyId: "0", SourceTopicRegex: [a.*]}]}}
    - StreamsGroupHeartbeat: {<<: *a, Topology: {Subtopologies: [{SubtopologyId: "0", RepartitionSourceTopics: [{Name: $me}]}]}}
    - StreamsGroupHeartbeat:
        <<: *a
        Topology: {Subtopologies: [{SubtopologyId: "0", SourceTopics: [$stage], StateChangelogTopics: [{Name: $me, Partitions: 2}]}]}
    - *described
    - *a-joins
    - StreamsGroupHeartbeat: {<<: *a, MemberId: b, Topology: {Epoch: 2, Subtopologies: [{SubtopologyId: "0", SourceTopics: [$stage]}]}}
    - StreamsGroupHeartbeat: {<<: *a, MemberId: b, Topology: {Epoch: 0, Subtopologies: [{SubtopologyId: "0", SourceTopics: [$me]}]}}
    - StreamsGroupHeartbeat: {<<: *a-owns-both, ActiveTasks: [{SubtopologyId: "0", Partitions: [2]}]}
    - StreamsGroupHeartbeat: {<<: *a-owns-both, ActiveTasks: [{SubtopologyId: "1", Partitions: [0]}]}

a-standby-task-is-promoted:
  about: StreamsGroupHeartbeat
  versions: 1
  why: The second process gets the standby task, and the active one when the first has left. Both learn each other's endpoints.
  steps:
    - *eager
    - topic: $me
      partitions: 1
    - topic: $me.changelog
      partitions: 1
    - settle: true
    - StreamsGroupHeartbeat: &stateful
        <<: *a
        EndpointInformationEpoch: -1
        UserEndpoint: {Host: first, Port: 40000}
        Topology: {Subtopologies: [{SubtopologyId: "0", SourceTopics: [$me], StateChangelogTopics: [{Name: $me.changelog}]}]}
    - StreamsGroupHeartbeat: {<<: *stateful, MemberId: b, ProcessId: q, UserEndpoint: {Host: second, Port: 2}}
    - StreamsGroupHeartbeat: {GroupId: $me, MemberId: a, MemberEpoch: 2, EndpointInformationEpoch: -1}
    - *described
    - StreamsGroupHeartbeat: {GroupId: $me, MemberId: a, MemberEpoch: -1, ShutdownApplication: true}
    - StreamsGroupHeartbeat: {GroupId: $me, MemberId: b, MemberEpoch: 3, EndpointInformationEpoch: -1}
    - *described

a-static-streams-member-is-succeeded:
  about: StreamsGroupHeartbeat
  versions: 1
  why: The successor of a static member gets its tasks without a rebalance, once it has left.
  steps:
    - *eager
    - settle: true
    - StreamsGroupHeartbeat: {<<: *a, InstanceId: i}
    - &b-succeeds
      StreamsGroupHeartbeat: {<<: *a, MemberId: b, InstanceId: i}
    - StreamsGroupHeartbeat: {GroupId: $me, MemberId: a, MemberEpoch: -2, InstanceId: i}
    - *described
    - *b-succeeds
    - StreamsGroupHeartbeat: {GroupId: $me, MemberId: a, MemberEpoch: 2, InstanceId: i}
    - StreamsGroupHeartbeat: {GroupId: $me, MemberId: b, MemberEpoch: 3, InstanceId: i}
    - *described

commits-of-a-streams-member:
  about: OffsetCommit
  versions: 8-10
  why: An earlier epoch is accepted only for the input of a task that the member has had since then.
  steps:
    - *eager
    - topic: $me
    - settle: true
    - *a-joins
    - StreamsGroupHeartbeat: {GroupId: $me, MemberId: a, MemberEpoch: 2, RackId: r}
    - OffsetCommit: &commit
        GroupId: $me
        MemberId: a
        GenerationIdOrMemberEpoch: 3
        Topics: [{Name: $stage, TopicId: $stage_id, Partitions: [{PartitionIndex: 0, CommittedOffset: 5}]}]
    - OffsetCommit: {<<: *commit, GenerationIdOrMemberEpoch: 2}
    - OffsetCommit: {<<: *commit, GenerationIdOrMemberEpoch: 1}
    - OffsetCommit: {<<: *commit, GenerationIdOrMemberEpoch: 4}
    - OffsetCommit: {<<: *commit, MemberId: b}
    - OffsetCommit: {<<: *commit, MemberId: "", GenerationIdOrMemberEpoch: -1}
    - OffsetCommit: {<<: *commit, GenerationIdOrMemberEpoch: 2, Topics: [{Name: $me, TopicId: $id, Partitions: [{PartitionIndex: 0}]}]}
    - OffsetDelete: {GroupId: $me, Topics: [{Name: $stage, Partitions: [{PartitionIndex: 0}]}]}

a-streams-group-is-no-other-group:
  about: StreamsGroupHeartbeat
  versions: 1
  why: Only an empty streams group can become a classic one, and the other way round. It never becomes a consumer group.
  steps:
    - *eager
    - settle: true
    - *a-joins
    - &classic-joins
      JoinGroup: {GroupId: $me, SessionTimeoutMs: 10000, ProtocolType: consumer, Protocols: [{Name: range, Metadata: m}]}
      version: 3
    - &consumer-joins
      ConsumerGroupHeartbeat: {GroupId: $me, MemberId: c, RebalanceTimeoutMs: 9000, SubscribedTopicNames: [$stage], TopicPartitions: []}
    - ConsumerGroupDescribe: {GroupIds: [$me]}
    - DescribeGroups: {Groups: [$me]}
    - Heartbeat: {GroupId: $me, GenerationId: 2, MemberId: a}
    - LeaveGroup: {GroupId: $me, Members: [{MemberId: a}]}
    - *a-leaves
    - *consumer-joins
    - <<: *classic-joins
      given: true
    - *a-joins
    - *described
