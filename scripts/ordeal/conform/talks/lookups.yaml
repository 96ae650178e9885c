# Offset lookups by timestamp, in logs that contain transactions.

by-time:
  about: ListOffsets
  steps:
    - ListOffsets: {ReplicaId: -1, Topics: [{Name: $stage, Partitions: [{PartitionIndex: 0, Timestamp: 1700000004500}, {PartitionIndex: 1, Timestamp: 1700000009001}]}], TimeoutMs: 1000}

markers-have-no-time:
  about: ListOffsets
  versions: 1-
  why: A transaction marker is not a record, so a lookup by timestamp does not find it.
  steps:
    - topic: $me
    - InitProducerId: {TransactionalId: $me, TransactionTimeoutMs: 60000}
      version: 4
      keep: {pid: ProducerId, epoch: ProducerEpoch}
    - AddPartitionsToTxn: {V3AndBelowTransactionalId: $me, V3AndBelowProducerId: $pid, V3AndBelowProducerEpoch: $epoch, V3AndBelowTopics: [{Name: $me, Partitions: [0]}]}
      version: 3
    - Produce: {TransactionalId: $me, Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, PartitionData: [{Index: 0, Records: {Transactional: true, ProducerId: $pid, ProducerEpoch: $epoch, BaseSequence: 0, Records: [{Value: a, Timestamp: 1700000000000}]}}]}]}
      version: 9
    - ListOffsets: {ReplicaId: -1, IsolationLevel: 1, Topics: &ends [{Name: $me, Partitions: [{PartitionIndex: 0, Timestamp: -1}]}], TimeoutMs: 1000}
    - EndTxn: {TransactionalId: $me, ProducerId: $pid, ProducerEpoch: $epoch, Committed: true}
      version: 3
    - DescribeTransactions: {TransactionalIds: [$me]}
    - ListOffsets: {ReplicaId: -1, IsolationLevel: 1, Topics: *ends, TimeoutMs: 1000}
    - ListOffsets: {ReplicaId: -1, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Timestamp: 1700000000001}]}], TimeoutMs: 1000}
    - ListOffsets: {ReplicaId: -1, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Timestamp: -3}]}], TimeoutMs: 1000}

only-a-marker:
  about: ListOffsets
  versions: 7-
  steps:
    - topic: $me
    - WriteTxnMarkers: {Markers: [{ProducerId: 791000, ProducerEpoch: 0, TransactionResult: false, Topics: [{Name: $me, PartitionIndexes: [0]}]}]}
      version: 1
    - ListOffsets: {ReplicaId: -1, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Timestamp: -3}]}], TimeoutMs: 1000}
    - ListOffsets: {ReplicaId: -1, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Timestamp: -2}]}], TimeoutMs: 1000}
