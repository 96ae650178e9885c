# Creating, describing, altering and deleting topics.

create-twice:
  about: CreateTopics
  steps:
    - CreateTopics: &make {timeoutMs: 5000, Topics: [{Name: $me, NumPartitions: 2, ReplicationFactor: 1}]}
    - CreateTopics: *make

create-with-defaults:
  about: CreateTopics
  versions: 4-
  steps:
    - CreateTopics: {timeoutMs: 5000, Topics: [{Name: $me, NumPartitions: -1, ReplicationFactor: -1}]}

create-only-to-see:
  about: CreateTopics
  steps:
    - CreateTopics: {timeoutMs: 5000, validateOnly: true, Topics: [{Name: $me, NumPartitions: 2, ReplicationFactor: 1}]}
    - Metadata: {Topics: [{Name: $me}], AllowAutoTopicCreation: false}
      version: 9

create-with-bad-settings:
  about: CreateTopics
  versions: 2,5,7
  steps:
    - CreateTopics: {timeoutMs: 5000, Topics: [{Name: $me-a, NumPartitions: 1, ReplicationFactor: 1, Configs: [{Name: cleanup.policy, Value: nonsense}]}, {Name: $me-b, NumPartitions: 1, ReplicationFactor: 1, Configs: [{Name: no.such.key, Value: "1"}]}, {Name: $me-c, NumPartitions: 1, ReplicationFactor: 1, Configs: [{Name: retention.ms, Value: abc}]}, {Name: $me-d, NumPartitions: 1, ReplicationFactor: 1, Configs: [{Name: min.insync.replicas, Value: "0"}]}]}

create-with-loose-settings:
  about: CreateTopics
  versions: 7
  why: Values with spaces, capital letters or omitted digits are parsed according to their type.
  steps:
    - CreateTopics: {timeoutMs: 5000, Topics: [{Name: $me-a, NumPartitions: 1, ReplicationFactor: 1, Configs: [{Name: cleanup.policy, Value: ""}]}, {Name: $me-b, NumPartitions: 1, ReplicationFactor: 1, Configs: [{Name: cleanup.policy, Value: "compact, delete"}]}, {Name: $me-c, NumPartitions: 1, ReplicationFactor: 1, Configs: [{Name: preallocate, Value: "TRUE"}]}, {Name: $me-d, NumPartitions: 1, ReplicationFactor: 1, Configs: [{Name: min.cleanable.dirty.ratio, Value: ".5"}]}, {Name: $me-e, NumPartitions: 1, ReplicationFactor: 1, Configs: [{Name: retention.ms, Value: " 1000 "}]}]}

create-with-assignments:
  about: CreateTopics
  versions: 2,5,7
  steps:
    - CreateTopics: {timeoutMs: 5000, Topics: [{Name: $me-a, NumPartitions: -1, ReplicationFactor: -1, Assignments: [{PartitionIndex: 0, BrokerIds: [$n1]}, {PartitionIndex: 1, BrokerIds: [$n1]}]}, {Name: $me-b, NumPartitions: -1, ReplicationFactor: -1, Assignments: [{PartitionIndex: 1, BrokerIds: [$n1]}]}, {Name: $me-c, NumPartitions: -1, ReplicationFactor: -1, Assignments: [{PartitionIndex: 0, BrokerIds: [99]}]}, {Name: $me-d, NumPartitions: 1, ReplicationFactor: 1, Assignments: [{PartitionIndex: 0, BrokerIds: [$n1]}]}, {Name: $me-e, NumPartitions: -1, ReplicationFactor: -1, Assignments: [{PartitionIndex: 0, BrokerIds: [$n1, $n1]}]}]}

names:
  about: CreateTopics
  versions: 2,7
  steps:
    - CreateTopics: {timeoutMs: 5000, validateOnly: true, Topics: [{Name: ., NumPartitions: 1, ReplicationFactor: 1}, {Name: .., NumPartitions: 1, ReplicationFactor: 1}, {Name: "a b", NumPartitions: 1, ReplicationFactor: 1}, {Name: __consumer_offsets, NumPartitions: 1, ReplicationFactor: 1}]}

names-that-collide:
  about: CreateTopics
  versions: 7
  why: Dots and underscores collide in metric names.
  steps:
    - topic: $me-x.a
    - CreateTopics: {timeoutMs: 5000, Topics: [{Name: $me-x_a, NumPartitions: 1, ReplicationFactor: 1}]}

delete-and-make-again:
  about: DeleteTopics
  steps:
    - topic: $me
    - DeleteTopics: {TimeoutMs: 5000, TopicNames: [$me, no-such-topic], Topics: [{Name: $me}, {Name: no-such-topic}]}
    - DeleteTopics: {TimeoutMs: 5000, TopicNames: [$me], Topics: [{Name: $me}]}
    - CreateTopics: *make

delete-by-id:
  about: DeleteTopics
  versions: 6
  steps:
    - topic: $me
    - DeleteTopics: {TimeoutMs: 5000, Topics: [{Name: null, TopicId: $id}, {Name: null, TopicId: AAAAAAAAAAAAAAAAAAAAZw}]}

described-by-id:
  about: Metadata
  versions: 12-
  steps:
    - topic: $me
    - Metadata: {Topics: [{Name: null, TopicId: $id}, {Name: null, TopicId: AAAAAAAAAAAAAAAAAAAAZw}], AllowAutoTopicCreation: false}

operations:
  about: Metadata
  versions: 8-
  steps:
    - topic: $me
    - Metadata: {Topics: [{Name: $me}], AllowAutoTopicCreation: false, IncludeTopicAuthorizedOperations: true, IncludeClusterAuthorizedOperations: true}

unknown-and-odd-names:
  about: Metadata
  versions: 1-
  steps:
    - Metadata: {Topics: [{Name: no-such-topic}, {Name: "a b"}, {Name: ""}], AllowAutoTopicCreation: false}

more-and-fewer-partitions:
  about: CreatePartitions
  steps:
    - topic: $me
      partitions: 2
    - CreatePartitions: {TimeoutMs: 5000, Topics: [{Name: $me, Count: 3, Assignments: [{BrokerIds: [$n1]}]}]}
    - CreatePartitions: {TimeoutMs: 5000, Topics: [{Name: $me, Count: 3, Assignments: null}]}
    - CreatePartitions: {TimeoutMs: 5000, Topics: [{Name: $me, Count: 2, Assignments: null}]}
    - CreatePartitions: {TimeoutMs: 5000, Topics: [{Name: $me, Count: 5, Assignments: [{BrokerIds: [$n1]}]}]}
    - CreatePartitions: {TimeoutMs: 5000, Topics: [{Name: no-such-topic, Count: 5, Assignments: null}]}

records-of-a-compacted-topic:
  about: DeleteRecords
  steps:
    - topic: $me
      configs: {cleanup.policy: compact}
    - DeleteRecords: {TimeoutMs: 5000, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Offset: 0}]}]}

partitions-placed-by-hand:
  about: CreatePartitions
  steps:
    - topic: $me
    - CreatePartitions: {TimeoutMs: 5000, Topics: [{Name: $me, Count: 2, Assignments: [{BrokerIds: [99]}]}]}
    - CreatePartitions: {TimeoutMs: 5000, Topics: [{Name: $me, Count: 3, Assignments: [{BrokerIds: [$n1]}]}]}
    - CreatePartitions: {TimeoutMs: 5000, Topics: [{Name: $me, Count: 2, Assignments: [{BrokerIds: [$n1]}]}]}

small-segments:
  about: CreateTopics
  versions: 4
  steps:
    - CreateTopics: {timeoutMs: 5000, validateOnly: true, Topics: [{Name: $me, NumPartitions: 1, ReplicationFactor: 1, Configs: [{Name: segment.bytes, Value: "1000"}]}]}

create-the-metadata-topic:
  about: CreateTopics
  versions: 7
  steps:
    - CreateTopics: {timeoutMs: 5000, Topics: [{Name: __cluster_metadata, NumPartitions: 1, ReplicationFactor: 1}, {Name: $me, NumPartitions: 1, ReplicationFactor: 1}]}
    - Metadata: {Topics: [{Name: __cluster_metadata}], AllowAutoTopicCreation: true}
      version: 9
    - Metadata: {Topics: [{Name: __cluster_metadata}], AllowAutoTopicCreation: false}
      version: 9
