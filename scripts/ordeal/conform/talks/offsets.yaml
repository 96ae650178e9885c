# Offset commits: who may commit, and what happens to committed offsets.

commit-and-fetch:
  about: OffsetCommit
  steps:
    - OffsetCommit: {GroupId: $me, Topics: [{Name: $stage, TopicId: $stage_id, Partitions: [{PartitionIndex: 0, CommittedOffset: 5, CommittedMetadata: m}]}]}
    - OffsetFetch: {GroupId: $me, Topics: [{Name: $stage, PartitionIndexes: [0, 1]}]}
      version: 7
    - DescribeGroups: {Groups: [$me]}

commit-for-an-unknown-partition:
  about: OffsetCommit
  why: Nothing can be read there, so the commit is a client bug and must be reported.
  steps:
    - OffsetCommit: {GroupId: $me, Topics: [{Name: $stage, TopicId: $stage_id, Partitions: [{PartitionIndex: 7, CommittedOffset: 5}, {PartitionIndex: 0, CommittedOffset: 6}]}]}
    - OffsetFetch: {GroupId: $me, Topics: null}
      version: 7

commit-with-a-generation-of-no-group:
  about: OffsetCommit
  steps:
    - OffsetCommit: {GroupId: $me, GenerationIdOrMemberEpoch: 3, MemberId: nobody, Topics: [{Name: $stage, TopicId: $stage_id, Partitions: [{PartitionIndex: 0, CommittedOffset: 5}]}]}

commit-as-a-member:
  about: OffsetCommit
  why: The current generation can commit. An older generation, a future one and an unknown member cannot.
  steps:
    - &join
      JoinGroup: {GroupId: $me, SessionTimeoutMs: 10000, RebalanceTimeoutMs: 9000, ProtocolType: consumer, Protocols: [{Name: range, Metadata: meta}]}
      version: 3
      keep: {member: MemberId}
    - &sync
      SyncGroup: {GroupId: $me, GenerationId: 1, MemberId: $member, Assignments: [{MemberId: $member, Assignment: mine}]}
      version: 4
    - OffsetCommit: {GroupId: $me, GenerationIdOrMemberEpoch: 1, MemberId: $member, Topics: &one [{Name: $stage, TopicId: $stage_id, Partitions: [{PartitionIndex: 0, CommittedOffset: 5}]}]}
    - OffsetCommit: {GroupId: $me, GenerationIdOrMemberEpoch: 0, MemberId: $member, Topics: *one}
    - OffsetCommit: {GroupId: $me, GenerationIdOrMemberEpoch: 2, MemberId: $member, Topics: *one}
    - OffsetCommit: {GroupId: $me, GenerationIdOrMemberEpoch: 1, MemberId: nobody, Topics: *one}
    - OffsetCommit: {GroupId: $me, Topics: *one}

commit-between-join-and-sync:
  about: OffsetCommit
  versions: 2,9
  steps:
    - *join
    - OffsetCommit: {GroupId: $me, GenerationIdOrMemberEpoch: 1, MemberId: $member, Topics: *one}

fetch-what-was-never-committed:
  about: OffsetFetch
  steps:
    - OffsetFetch: {GroupId: $me, Topics: [{Name: $stage, PartitionIndexes: [0, 7]}, {Name: no-such-topic, PartitionIndexes: [0]}],
                    Groups: [{GroupId: $me, Topics: [{Name: $stage, TopicId: $stage_id, PartitionIndexes: [0, 7]}]}]}

fetch-everything:
  about: OffsetFetch
  versions: 2-
  steps:
    - OffsetCommit: {GroupId: $me, Topics: [{Name: $stage, Partitions: [{PartitionIndex: 0, CommittedOffset: 5}, {PartitionIndex: 1, CommittedOffset: 6, CommittedLeaderEpoch: 0}]}]}
      version: 9
    - OffsetFetch: {GroupId: $me, Topics: null, Groups: [{GroupId: $me, Topics: null}, {GroupId: $me-other, Topics: null}]}

delete-for-an-unknown-partition:
  about: OffsetDelete
  steps:
    - OffsetCommit: {GroupId: $me, Topics: [{Name: $stage, Partitions: [{PartitionIndex: 0, CommittedOffset: 5}]}]}
      version: 9
    - OffsetDelete: {GroupId: $me, Topics: [{Name: $stage, Partitions: [{PartitionIndex: 0}, {PartitionIndex: 7}]}, {Name: no-such-topic, Partitions: [{PartitionIndex: 0}]}]}

delete-while-subscribed:
  about: OffsetDelete
  why: A consumer's subscription names the topics that it reads, and their offsets cannot be deleted.
  steps:
    - JoinGroup: {GroupId: $me, SessionTimeoutMs: 10000, RebalanceTimeoutMs: 9000, ProtocolType: consumer, Protocols: [{Name: range, Metadata: "hex:0000000000010005737461676500000000"}]}
      version: 3
      keep: {member: MemberId}
    - *sync
    - OffsetCommit: {GroupId: $me, GenerationIdOrMemberEpoch: 1, MemberId: $member, Topics: *one}
      version: 9
    - OffsetDelete: {GroupId: $me, Topics: [{Name: $stage, Partitions: [{PartitionIndex: 0}]}]}

delete-a-group:
  about: DeleteGroups
  steps:
    - *join
    - DeleteGroups: {GroupsNames: [$me, $me-other]}
    - LeaveGroup: {GroupId: $me, MemberId: $member}
      version: 2
    - DeleteGroups: {GroupsNames: [$me]}
    - DescribeGroups: {Groups: [$me]}

delete-with-an-empty-group-id:
  about: OffsetDelete
  steps:
    - OffsetCommit: {GroupId: "", Topics: [{Name: $stage, Partitions: [{PartitionIndex: 0, CommittedOffset: 5}]}]}
      version: 9
    - OffsetDelete: {GroupId: "", Topics: [{Name: $stage, Partitions: [{PartitionIndex: 0}]}]}
    - DeleteGroups: {GroupsNames: [$me, ""]}
      version: 2
    - DeleteGroups: {GroupsNames: [""]}
      version: 2
