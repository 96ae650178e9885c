# The state that a broker recovers after it is killed and restarted.

remembers:
  about: Produce
  versions: 13
  why: Records, producer sequence numbers, committed offsets, settings and open transactions all survive.
  steps:
    - topic: $me
      configs: {retention.ms: -1}
    - &numbered
      Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{TopicId: $id, PartitionData: [{Index: 0, Records: {ProducerId: 796000, ProducerEpoch: 0, BaseSequence: 0, Records: [{Value: a}]}}]}]}
    - OffsetCommit: {GroupId: $me, Topics: [{TopicId: $id, Partitions: [{PartitionIndex: 0, CommittedOffset: 1, CommittedMetadata: m}]}]}
    - InitProducerId: {TransactionalId: $me, TransactionTimeoutMs: 600000}
      keep: {pid: ProducerId, epoch: ProducerEpoch}
    - Produce: {TransactionalId: $me, Acks: -1, TimeoutMs: 5000, TopicData: [{TopicId: $id, PartitionData: [{Index: 0, Records: {Transactional: true, ProducerId: $pid, ProducerEpoch: $epoch, BaseSequence: 0, Records: [{Value: b}]}}]}]}
    - close: main
    - kill: $n1
    - start: $n1
    - ListOffsets: {ReplicaId: -1, IsolationLevel: 1, Topics: &end [{Name: $me, Partitions: [{PartitionIndex: 0, Timestamp: -1}]}]}
      version: 3
      patience: 90
      within: 90
    - *numbered
    - OffsetFetch: {Groups: [{GroupId: $me, Topics: null}]}
      patience: 60
    - DescribeConfigs: {Resources: [{ResourceType: 2, ResourceName: $me, ConfigurationKeys: [retention.ms]}]}
    - DescribeTransactions: {TransactionalIds: [$me]}
      patience: 60
    - EndTxn: {TransactionalId: $me, ProducerId: $pid, ProducerEpoch: $epoch, Committed: true}
    - ListOffsets: {ReplicaId: -1, IsolationLevel: 1, Topics: *end}
      version: 3
      until: {Topics.0.Partitions.0.Offset: 3}
