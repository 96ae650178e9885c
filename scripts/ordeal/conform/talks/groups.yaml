# Consumer groups that use the classic protocol.

first-join-is-told-its-id:
  about: JoinGroup
  why: Since version 4, a member must obtain its id before it can join.
  steps:
    - JoinGroup: {GroupId: $me, SessionTimeoutMs: 10000, RebalanceTimeoutMs: 9000, ProtocolType: consumer, Protocols: &range [{Name: range, Metadata: meta}]}
      keep: {member: MemberId}
    - JoinGroup: {GroupId: $me, SessionTimeoutMs: 10000, RebalanceTimeoutMs: 9000, ProtocolType: consumer, MemberId: $member, Protocols: *range}

two-members:
  about: JoinGroup
  versions: 3,5,9
  why: The second member starts a new generation, and the leader receives both members.
  steps:
    - &joins
      JoinGroup: {GroupId: $me, SessionTimeoutMs: 10000, RebalanceTimeoutMs: 5000, ProtocolType: consumer, Protocols: *range}
      version: 3
      keep: {first: MemberId}
    - &syncs
      SyncGroup: {GroupId: $me, GenerationId: 1, MemberId: $first, Assignments: [{MemberId: $first, Assignment: all}]}
      version: 3
    - JoinGroup: {GroupId: $me, SessionTimeoutMs: 10000, RebalanceTimeoutMs: 5000, ProtocolType: consumer, Protocols: *range}
      version: 3
      via: second
      later: true
    - Heartbeat: {GroupId: $me, GenerationId: 1, MemberId: $first}
      until: {ErrorCode: 27}
    - JoinGroup: {GroupId: $me, SessionTimeoutMs: 10000, RebalanceTimeoutMs: 5000, ProtocolType: consumer, MemberId: $first, Protocols: *range}
    - answer: second
    - Heartbeat: {GroupId: $me, GenerationId: 1, MemberId: $first}
    - Heartbeat: {GroupId: $me, GenerationId: 2, MemberId: $first}

static-member-returns:
  about: JoinGroup
  versions: 5-
  why: A static member that rejoins in time causes no rebalance, even with a different subscription.
  steps:
    - &static
      JoinGroup: {GroupId: $me, SessionTimeoutMs: 10000, RebalanceTimeoutMs: 9000, GroupInstanceId: one, ProtocolType: consumer, Protocols: [{Name: range, Metadata: "hex:000000000001000161ffffffff"}]}
      keep: {first: MemberId}
    - SyncGroup: {GroupId: $me, GenerationId: 1, MemberId: $first, GroupInstanceId: one, ProtocolType: consumer, ProtocolName: range, Assignments: [{MemberId: $first, Assignment: all}]}
    - *static
    - JoinGroup: {GroupId: $me, SessionTimeoutMs: 10000, RebalanceTimeoutMs: 9000, GroupInstanceId: one, ProtocolType: consumer, Protocols: [{Name: range, Metadata: "hex:000000000001000162ffffffff"}]}
    - Heartbeat: {GroupId: $me, GenerationId: 1, MemberId: $first, GroupInstanceId: one}
    - DescribeGroups: {Groups: [$me]}

other-protocols:
  about: JoinGroup
  versions: 3,6,9
  steps:
    - *joins
    - JoinGroup: {GroupId: $me, SessionTimeoutMs: 10000, RebalanceTimeoutMs: 9000, ProtocolType: consumer, Protocols: [{Name: sticky, Metadata: m}]}
    - JoinGroup: {GroupId: $me, SessionTimeoutMs: 10000, RebalanceTimeoutMs: 9000, ProtocolType: connect, Protocols: *range}
    - JoinGroup: {GroupId: $me, SessionTimeoutMs: 10000, RebalanceTimeoutMs: 9000, ProtocolType: consumer, MemberId: nobody, Protocols: *range}

leave-and-stay-away:
  about: LeaveGroup
  steps:
    - *joins
    - LeaveGroup: {GroupId: $me, MemberId: $first, Members: [{MemberId: $first}, {MemberId: nobody}]}
    - Heartbeat: {GroupId: $me, GenerationId: 1, MemberId: $first}
    - DescribeGroups: {Groups: [$me]}

heartbeat-before-the-assignment:
  about: Heartbeat
  steps:
    - *joins
    - Heartbeat: {GroupId: $me, GenerationId: 1, MemberId: $first}
    - *syncs
    - Heartbeat: {GroupId: $me, GenerationId: 1, MemberId: $first}
    - Heartbeat: {GroupId: $me, GenerationId: 4, MemberId: $first}

sync-again:
  about: SyncGroup
  why: A member that repeats the request gets the same assignment.
  steps:
    - *joins
    - SyncGroup: {GroupId: $me, GenerationId: 1, MemberId: $first, ProtocolType: consumer, ProtocolName: range, Assignments: [{MemberId: $first, Assignment: all}]}
    - SyncGroup: {GroupId: $me, GenerationId: 1, MemberId: $first, ProtocolType: consumer, ProtocolName: range}
    - SyncGroup: {GroupId: $me, GenerationId: 2, MemberId: $first, ProtocolType: consumer, ProtocolName: range}
    - SyncGroup: {GroupId: $me, GenerationId: 1, MemberId: $first, ProtocolType: connect, ProtocolName: range}

described-and-listed:
  about: DescribeGroups
  steps:
    - *joins
    - DescribeGroups: {Groups: [$me, $me-other], IncludeAuthorizedOperations: true}
    - *syncs
    - DescribeGroups: {Groups: [$me]}
    - ListGroups: {StatesFilter: [Stable]}

replaced-instance:
  about: SyncGroup
  versions: 3-
  why: Every request from a static member with its previous member id is fenced.
  steps:
    - *static
    - SyncGroup: {GroupId: $me, GenerationId: 1, MemberId: $first, GroupInstanceId: one, ProtocolType: consumer, ProtocolName: range}
    - JoinGroup: {GroupId: $me, SessionTimeoutMs: 10000, RebalanceTimeoutMs: 9000, GroupInstanceId: one, ProtocolType: consumer, Protocols: *range}
    - SyncGroup: {GroupId: $me, GenerationId: 1, MemberId: $first, GroupInstanceId: one, ProtocolType: consumer, ProtocolName: range}
    - JoinGroup: {GroupId: $me, SessionTimeoutMs: 10000, RebalanceTimeoutMs: 9000, MemberId: $first, GroupInstanceId: one, ProtocolType: consumer, Protocols: *range}
    - OffsetCommit: {GroupId: $me, GenerationIdOrMemberEpoch: 1, MemberId: $first, GroupInstanceId: one, Topics: [{TopicId: $stage_id, Partitions: [{PartitionIndex: 0, CommittedOffset: 5}]}]}
    - LeaveGroup: {GroupId: $me, Members: [{MemberId: $first, GroupInstanceId: one}]}
    - LeaveGroup: {GroupId: $me, Members: [{GroupInstanceId: one}]}

sync-during-a-rebalance:
  about: SyncGroup
  steps:
    - *joins
    - *syncs
    - JoinGroup: {GroupId: $me, SessionTimeoutMs: 10000, RebalanceTimeoutMs: 5000, ProtocolType: consumer, Protocols: *range}
      version: 3
      via: second
      later: true
    - Heartbeat: {GroupId: $me, GenerationId: 1, MemberId: $first}
      until: {ErrorCode: 27}
    - SyncGroup: {GroupId: $me, GenerationId: 1, MemberId: $first, ProtocolType: consumer, ProtocolName: range}
    - DescribeGroups: {Groups: [$me]}

offsets-of-another-protocol:
  about: OffsetDelete
  why: The coordinator cannot know which topics the group's members consume.
  steps:
    - JoinGroup: {GroupId: $me, SessionTimeoutMs: 10000, RebalanceTimeoutMs: 5000, ProtocolType: connect, Protocols: *range}
      version: 3
    - OffsetDelete: {GroupId: $me, Topics: [{Name: $stage, Partitions: [{PartitionIndex: 0}]}]}
