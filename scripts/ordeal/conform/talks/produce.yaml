# Valid and corrupt record batches.

repeated-and-skipped-sequences:
  about: Produce
  versions: 3,9,13
  why: A duplicate batch gets the same response as the original, and a sequence gap is rejected.
  steps:
    - topic: $me
    - &first
      Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {ProducerId: 790000, ProducerEpoch: 0, BaseSequence: 0, Records: [{Value: a, Timestamp: 1700000000000}, {Value: b, Timestamp: 1700000000000}]}}]}]}
    - *first
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {ProducerId: 790000, ProducerEpoch: 0, BaseSequence: 2, Records: [{Value: c}]}}]}]}
    - *first
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {ProducerId: 790000, ProducerEpoch: 0, BaseSequence: 5, Records: [{Value: d}]}}]}]}
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {ProducerId: 790000, ProducerEpoch: 1, BaseSequence: 3, Records: [{Value: e}]}}]}]}
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {ProducerId: 790000, ProducerEpoch: 1, BaseSequence: 0, Records: [{Value: f}]}}]}]}
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {ProducerId: 790000, ProducerEpoch: 0, BaseSequence: 3, Records: [{Value: g}]}}]}]}
    - DescribeProducers: {Topics: [{Name: $me, PartitionIndexes: [0]}]}

unknown-producer-begins-late:
  about: Produce
  versions: 3,9,13
  steps:
    - topic: $me
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {ProducerId: 790001, ProducerEpoch: 0, BaseSequence: 7, Records: [{Value: a}]}}]}]}

transactional-without-an-id:
  about: Produce
  why: A transactional batch without a transactional id can never be committed.
  steps:
    - topic: $me
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {Transactional: true, ProducerId: 790002, ProducerEpoch: 0, BaseSequence: 0, Records: [{Value: a}]}}]}]}

plain-batch-with-a-transactional-id:
  about: Produce
  versions: 3,9,12,13
  steps:
    - topic: $me
    - Produce: {TransactionalId: $me, Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {Records: [{Value: a}]}}]}]}

two-partitions-one-unknown:
  about: Produce
  steps:
    - topic: $me
    - Produce: {Acks: 1, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {Records: [{Value: a}]}}, {Index: 4, Records: {Records: [{Value: a}]}}]}]}

no-acknowledgement:
  about: Produce
  versions: 3,9,13
  why: With acks=0 there is no response, so the next response on the connection belongs to the next request.
  steps:
    - topic: $me
    - Produce: {Acks: 0, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {Records: [{Value: a}]}}]}]}
      unanswered: true
    - ListOffsets: {ReplicaId: -1, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Timestamp: -1}]}]}
      until: {Topics.0.Partitions.0.Offset: 1}

time-of-the-log:
  about: Produce
  versions: 3,9,13
  steps:
    - topic: $me
      configs: {message.timestamp.type: LogAppendTime}
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {Records: [{Value: a, Timestamp: 1000}]}}]}]}
    - Fetch: {MaxWaitMs: 500, MinBytes: 1, MaxBytes: 100000, Topics: [{Topic: $me, Partitions: [{Partition: 0, FetchOffset: 0, PartitionMaxBytes: 100000}]}]}
      version: 12

too-large:
  about: Produce
  versions: 3,9,13
  steps:
    - topic: $me
      configs: {max.message.bytes: 100}
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {Records: [{Value: aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa}]}}]}]}

no-key-where-keys-are-needed:
  about: Produce
  versions: 3,9,13
  steps:
    - topic: $me
      configs: {cleanup.policy: compact}
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {Records: [{Key: k, Value: a}, {Value: b}]}}]}]}

far-future:
  about: Produce
  versions: 3,9,13
  steps:
    - topic: $me
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {Records: [{Value: a, Timestamp: 1700000000000}, {Value: b, Timestamp: 4000000000000}]}}]}]}

to-an-internal-topic:
  about: Produce
  versions: 3,9,12
  own: true
  steps:
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: __consumer_offsets, PartitionData: [{Index: 0, Records: {Records: [{Value: a}]}}]}]}

refused-without-an-acknowledgement:
  about: Produce
  versions: 3,9,13
  why: The broker can report the error only by closing the connection.
  steps:
    - Produce: {Acks: 0, TimeoutMs: 5000, TopicData: [{Name: $stage, TopicId: $stage_id, PartitionData: [{Index: 7, Records: {Records: [{Value: a}]}}]}]}
