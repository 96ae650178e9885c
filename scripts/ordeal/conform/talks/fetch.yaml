# Fetching: sessions, limits, waits and epochs.

from-the-middle-of-a-batch:
  about: Fetch
  steps:
    - Fetch: {MaxWaitMs: 500, MinBytes: 1, MaxBytes: 100000, Topics: [{Topic: $stage, TopicId: $stage_id, Partitions: [{Partition: 0, FetchOffset: 7, PartitionMaxBytes: 100000}]}]}

at-the-end:
  about: Fetch
  versions: 4,11,12,18
  steps:
    - Fetch: {MaxWaitMs: 50, MinBytes: 1, MaxBytes: 100000, Topics: [{Topic: $stage, TopicId: $stage_id, Partitions: [{Partition: 0, FetchOffset: 10, PartitionMaxBytes: 100000}]}]}
    - Fetch: {MaxWaitMs: 50, MinBytes: 1, MaxBytes: 100000, Topics: [{Topic: $stage, TopicId: $stage_id, Partitions: [{Partition: 0, FetchOffset: 11, PartitionMaxBytes: 100000}]}]}

small-limits:
  about: Fetch
  versions: 4,11,12,18
  why: The first batch is always returned in full, so that a consumer can make progress.
  steps:
    - Fetch: {MaxWaitMs: 500, MinBytes: 1, MaxBytes: 10, Topics: &both [{Topic: $stage, TopicId: $stage_id, Partitions: [{Partition: 0, FetchOffset: 0, PartitionMaxBytes: 10}, {Partition: 1, FetchOffset: 0, PartitionMaxBytes: 10}]}]}
    - Fetch: {MaxWaitMs: 500, MinBytes: 1, MaxBytes: 100000, Topics: *both}

data-enough-does-not-wait:
  about: Fetch
  versions: 4,12,18
  why: More data is available than the response may carry, so the broker does not wait.
  steps:
    - Fetch: {MaxWaitMs: 8000, MinBytes: 1000, MaxBytes: 200, Topics: [{Topic: $stage, TopicId: $stage_id, Partitions: [{Partition: 0, FetchOffset: 0, PartitionMaxBytes: 100000}]}]}
      within: 2

session:
  about: Fetch
  versions: 7-
  why: An incremental fetch and its response include only the partitions that have changed.
  steps:
    - Fetch: {MaxWaitMs: 50, MinBytes: 0, MaxBytes: 100000, SessionId: 0, SessionEpoch: 0, Topics: &end [{Topic: $stage, TopicId: $stage_id, Partitions: [{Partition: 0, FetchOffset: 10, PartitionMaxBytes: 100000}]}]}
      keep: {session: SessionId}
    - Fetch: {MaxWaitMs: 50, MinBytes: 0, MaxBytes: 100000, SessionId: $session, SessionEpoch: 1}
    - Fetch: {MaxWaitMs: 50, MinBytes: 0, MaxBytes: 100000, SessionId: $session, SessionEpoch: 2, Topics: [{Topic: $stage, TopicId: $stage_id, Partitions: [{Partition: 1, FetchOffset: 5, PartitionMaxBytes: 100000}]}]}
    - Fetch: {MaxWaitMs: 50, MinBytes: 0, MaxBytes: 100000, SessionId: $session, SessionEpoch: 7}
    - Fetch: {MaxWaitMs: 50, MinBytes: 0, MaxBytes: 100000, SessionId: $session, SessionEpoch: 3, ForgottenTopicsData: [{Topic: $stage, TopicId: $stage_id, Partitions: [1]}]}
    - Fetch: {MaxWaitMs: 50, MinBytes: 0, MaxBytes: 100000, SessionId: $session, SessionEpoch: -1}
    - Fetch: {MaxWaitMs: 50, MinBytes: 0, MaxBytes: 100000, SessionId: $session, SessionEpoch: 4}

unknown-session:
  about: Fetch
  versions: 7,12,18
  steps:
    - Fetch: {MaxWaitMs: 50, MinBytes: 0, MaxBytes: 100000, SessionId: 123456, SessionEpoch: 3, Topics: *end}

epochs:
  about: Fetch
  versions: 9-
  steps:
    - Fetch: {MaxWaitMs: 50, MinBytes: 0, MaxBytes: 100000, Topics: [{Topic: $stage, TopicId: $stage_id, Partitions: [{Partition: 0, CurrentLeaderEpoch: 0, FetchOffset: 9, PartitionMaxBytes: 100000}]}]}
    - Fetch: {MaxWaitMs: 50, MinBytes: 0, MaxBytes: 100000, Topics: [{Topic: $stage, TopicId: $stage_id, Partitions: [{Partition: 0, CurrentLeaderEpoch: 5, FetchOffset: 9, PartitionMaxBytes: 100000}]}]}

deleted-topic:
  about: Fetch
  versions: 4,12,13,18
  steps:
    - topic: $me
    - DeleteTopics: {TimeoutMs: 5000, TopicNames: [$me]}
      version: 5
    - settle: true
    - Fetch: {MaxWaitMs: 50, MinBytes: 0, MaxBytes: 100000, Topics: [{Topic: $me, TopicId: $id, Partitions: [{Partition: 0, FetchOffset: 0, PartitionMaxBytes: 100000}]}]}

session-changes-to-ids:
  about: Fetch
  versions: 13-
  why: A session identifies its topics either by name or by id.
  steps:
    - Fetch: {MinBytes: 0, MaxBytes: 100000, SessionId: 0, SessionEpoch: 0, Topics: *end}
      version: 12
      keep: {session: SessionId}
    - Fetch: {MinBytes: 0, MaxBytes: 100000, SessionId: $session, SessionEpoch: 1, Topics: *end}

before-the-start:
  about: Fetch
  steps:
    - topic: $me
    - &two
      Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, PartitionData: [{Index: 0, Records: {Records: [{Value: a, Timestamp: 1700000000000}, {Value: b, Timestamp: 1700000000000}]}}]}]}
      version: 9
    - DeleteRecords: {TimeoutMs: 5000, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Offset: 1}]}]}
    - &from-the-start
      Fetch: {MinBytes: 0, MaxBytes: 100000, Topics: [{Topic: $me, TopicId: $id, Partitions: [{Partition: 0, FetchOffset: 0, PartitionMaxBytes: 100000}]}]}
    - Fetch: {MinBytes: 0, MaxBytes: 100000, Topics: [{Topic: $me, TopicId: $id, Partitions: [{Partition: 0, FetchOffset: 1, PartitionMaxBytes: 100000}]}]}

woken-by-a-record:
  about: Fetch
  versions: 4,12,18
  steps:
    - topic: $me
    - Fetch: {MaxWaitMs: 20000, MinBytes: 1, MaxBytes: 100000, Topics: [{Topic: $me, TopicId: $id, Partitions: [{Partition: 0, FetchOffset: 0, PartitionMaxBytes: 100000}]}]}
      via: reader
      later: true
    - wait: 0.1
    - *two
    - answer: reader

zstd-for-an-old-client:
  about: Fetch
  versions: 4,9,10
  steps:
    - topic: $me
      configs: {compression.type: zstd}
    - *from-the-start

past-the-end-of-its-epoch:
  about: Fetch
  versions: 12-
  why: A consumer that has read records that the log does not have gets the point of divergence.
  steps:
    - Fetch: {MinBytes: 0, MaxBytes: 100000, Topics: [{Topic: $stage, TopicId: $stage_id, Partitions: [{Partition: 0, LastFetchedEpoch: 0, FetchOffset: 15, PartitionMaxBytes: 100000}]}]}
