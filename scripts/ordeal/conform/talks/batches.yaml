# Record batches with one defect each, as a faulty client or network sends them. The error codes matter because clients retry some forever.

base-offset:
  about: Produce
  versions: 3,9,13
  why: A client must send 0 as the base offset.
  steps:
    - topic: $me
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {BaseOffset: 3, Records: [{Key: a, Value: a, Timestamp: 1700000000000}, {Key: b, Value: b, Timestamp: 1700000000000}]}}]}]}
    - ListOffsets: {ReplicaId: -1, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Timestamp: -1}]}]}
      version: 7

old-magic:
  about: Produce
  versions: 3,9,13
  steps:
    - topic: $me
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {Magic: 1, Records: [{Key: a, Value: a, Timestamp: 1700000000000}, {Key: b, Value: b, Timestamp: 1700000000000}]}}]}]}
    - ListOffsets: {ReplicaId: -1, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Timestamp: -1}]}]}
      version: 7

old-magic-0:
  about: Produce
  versions: 3,9,13
  steps:
    - topic: $me
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {Magic: 0, Records: [{Key: a, Value: a, Timestamp: 1700000000000}, {Key: b, Value: b, Timestamp: 1700000000000}]}}]}]}
    - ListOffsets: {ReplicaId: -1, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Timestamp: -1}]}]}
      version: 7

future-magic:
  about: Produce
  versions: 3,9,13
  steps:
    - topic: $me
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {Magic: 3, Records: [{Key: a, Value: a, Timestamp: 1700000000000}, {Key: b, Value: b, Timestamp: 1700000000000}]}}]}]}
    - ListOffsets: {ReplicaId: -1, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Timestamp: -1}]}]}
      version: 7

wrong-checksum:
  about: Produce
  versions: 3,9,13
  steps:
    - topic: $me
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {Crc: 1, Records: [{Key: a, Value: a, Timestamp: 1700000000000}, {Key: b, Value: b, Timestamp: 1700000000000}]}}]}]}
    - ListOffsets: {ReplicaId: -1, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Timestamp: -1}]}]}
      version: 7

cut-short:
  about: Produce
  versions: 3,9,13
  steps:
    - topic: $me
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {Cut: 3, Records: [{Key: a, Value: a, Timestamp: 1700000000000}, {Key: b, Value: b, Timestamp: 1700000000000}]}}]}]}
    - ListOffsets: {ReplicaId: -1, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Timestamp: -1}]}]}
      version: 7

length-too-small:
  about: Produce
  versions: 3,9,13
  steps:
    - topic: $me
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {Length: 10, Records: [{Key: a, Value: a, Timestamp: 1700000000000}, {Key: b, Value: b, Timestamp: 1700000000000}]}}]}]}
    - ListOffsets: {ReplicaId: -1, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Timestamp: -1}]}]}
      version: 7

length-too-large:
  about: Produce
  versions: 3,9,13
  steps:
    - topic: $me
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {Length: 100000, Records: [{Key: a, Value: a, Timestamp: 1700000000000}, {Key: b, Value: b, Timestamp: 1700000000000}]}}]}]}
    - ListOffsets: {ReplicaId: -1, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Timestamp: -1}]}]}
      version: 7

length-negative:
  about: Produce
  versions: 3,9,13
  steps:
    - topic: $me
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {Length: -1, Records: [{Key: a, Value: a, Timestamp: 1700000000000}, {Key: b, Value: b, Timestamp: 1700000000000}]}}]}]}
    - ListOffsets: {ReplicaId: -1, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Timestamp: -1}]}]}
      version: 7

more-records-than-offsets:
  about: Produce
  versions: 3,9,13
  steps:
    - topic: $me
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {LastOffsetDelta: 0, Records: [{Key: a, Value: a, Timestamp: 1700000000000}, {Key: b, Value: b, Timestamp: 1700000000000}]}}]}]}
    - ListOffsets: {ReplicaId: -1, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Timestamp: -1}]}]}
      version: 7

fewer-records-than-offsets:
  about: Produce
  versions: 3,9,13
  steps:
    - topic: $me
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {LastOffsetDelta: 5, Records: [{Key: a, Value: a, Timestamp: 1700000000000}, {Key: b, Value: b, Timestamp: 1700000000000}]}}]}]}
    - ListOffsets: {ReplicaId: -1, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Timestamp: -1}]}]}
      version: 7

negative-last-offset:
  about: Produce
  versions: 3,9,13
  steps:
    - topic: $me
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {LastOffsetDelta: -1, Records: [{Key: a, Value: a, Timestamp: 1700000000000}, {Key: b, Value: b, Timestamp: 1700000000000}]}}]}]}
    - ListOffsets: {ReplicaId: -1, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Timestamp: -1}]}]}
      version: 7

count-too-high:
  about: Produce
  versions: 3,9,13
  steps:
    - topic: $me
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {Count: 3, Records: [{Key: a, Value: a, Timestamp: 1700000000000}, {Key: b, Value: b, Timestamp: 1700000000000}]}}]}]}
    - ListOffsets: {ReplicaId: -1, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Timestamp: -1}]}]}
      version: 7

count-too-low:
  about: Produce
  versions: 3,9,13
  steps:
    - topic: $me
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {Count: 1, Records: [{Key: a, Value: a, Timestamp: 1700000000000}, {Key: b, Value: b, Timestamp: 1700000000000}]}}]}]}
    - ListOffsets: {ReplicaId: -1, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Timestamp: -1}]}]}
      version: 7

count-zero:
  about: Produce
  versions: 3,9,13
  steps:
    - topic: $me
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {Count: 0, Records: [{Key: a, Value: a, Timestamp: 1700000000000}, {Key: b, Value: b, Timestamp: 1700000000000}]}}]}]}
    - ListOffsets: {ReplicaId: -1, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Timestamp: -1}]}]}
      version: 7

count-negative:
  about: Produce
  versions: 3,9,13
  steps:
    - topic: $me
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {Count: -1, Records: [{Key: a, Value: a, Timestamp: 1700000000000}, {Key: b, Value: b, Timestamp: 1700000000000}]}}]}]}
    - ListOffsets: {ReplicaId: -1, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Timestamp: -1}]}]}
      version: 7

control-batch:
  about: Produce
  versions: 3,9,13
  steps:
    - topic: $me
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {Attributes: 32, Records: [{Key: a, Value: a, Timestamp: 1700000000000}, {Key: b, Value: b, Timestamp: 1700000000000}]}}]}]}
    - ListOffsets: {ReplicaId: -1, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Timestamp: -1}]}]}
      version: 7

unknown-codec:
  about: Produce
  versions: 3,9,13
  steps:
    - topic: $me
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {Attributes: 7, Records: [{Key: a, Value: a, Timestamp: 1700000000000}, {Key: b, Value: b, Timestamp: 1700000000000}]}}]}]}
    - ListOffsets: {ReplicaId: -1, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Timestamp: -1}]}]}
      version: 7

not-compressed:
  about: Produce
  versions: 3,9,13
  steps:
    - topic: $me
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {Attributes: 1, Records: [{Key: a, Value: a, Timestamp: 1700000000000}, {Key: b, Value: b, Timestamp: 1700000000000}]}}]}]}
    - ListOffsets: {ReplicaId: -1, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Timestamp: -1}]}]}
      version: 7

unused-attributes:
  about: Produce
  versions: 3,9,13
  steps:
    - topic: $me
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {Attributes: 128, Records: [{Key: a, Value: a, Timestamp: 1700000000000}, {Key: b, Value: b, Timestamp: 1700000000000}]}}]}]}
    - ListOffsets: {ReplicaId: -1, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Timestamp: -1}]}]}
      version: 7

gzip:
  about: Produce
  versions: 3,9,13
  steps:
    - topic: $me
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {Gzip: true, Records: [{Key: a, Value: a, Timestamp: 1700000000000}, {Key: b, Value: b, Timestamp: 1700000000000}]}}]}]}
    - ListOffsets: {ReplicaId: -1, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Timestamp: -1}]}]}
      version: 7

leader-epoch:
  about: Produce
  versions: 3,9,13
  steps:
    - topic: $me
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {PartitionLeaderEpoch: 77, Records: [{Key: a, Value: a, Timestamp: 1700000000000}, {Key: b, Value: b, Timestamp: 1700000000000}]}}]}]}
    - ListOffsets: {ReplicaId: -1, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Timestamp: -1}]}]}
      version: 7

sequence-without-a-producer:
  about: Produce
  versions: 3,9,13
  steps:
    - topic: $me
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {BaseSequence: 4, Records: [{Key: a, Value: a, Timestamp: 1700000000000}, {Key: b, Value: b, Timestamp: 1700000000000}]}}]}]}
    - ListOffsets: {ReplicaId: -1, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Timestamp: -1}]}]}
      version: 7

producer-without-a-sequence:
  about: Produce
  versions: 3,9,13
  steps:
    - topic: $me
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {ProducerId: 790100, ProducerEpoch: 0, Records: [{Key: a, Value: a, Timestamp: 1700000000000}, {Key: b, Value: b, Timestamp: 1700000000000}]}}]}]}
    - ListOffsets: {ReplicaId: -1, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Timestamp: -1}]}]}
      version: 7

negative-producer-epoch:
  about: Produce
  versions: 3,9,13
  steps:
    - topic: $me
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {ProducerId: 790101, BaseSequence: 0, Records: [{Key: a, Value: a, Timestamp: 1700000000000}, {Key: b, Value: b, Timestamp: 1700000000000}]}}]}]}
    - ListOffsets: {ReplicaId: -1, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Timestamp: -1}]}]}
      version: 7

max-timestamp:
  about: Produce
  versions: 3,9,13
  steps:
    - topic: $me
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {MaxTimestamp: 5, Records: [{Key: a, Value: a, Timestamp: 1700000000000}, {Key: b, Value: b, Timestamp: 1700000000000}]}}]}]}
    - ListOffsets: {ReplicaId: -1, Topics: [{Name: $me, Partitions: [{PartitionIndex: 0, Timestamp: -1}]}]}
      version: 7

two-batches:
  about: Produce
  versions: 3,9,13
  steps:
    - topic: $me
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: [{Records: [{Value: a}]}, {Records: [{Value: b}]}]}]}]}

wrong-offset-deltas:
  about: Produce
  versions: 3,9,13
  steps:
    - topic: $me
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{Name: $me, TopicId: $id, PartitionData: [{Index: 0, Records: {Records: [{Value: a, OffsetDelta: 1}, {Value: b, OffsetDelta: 0}]}}]}]}

record-above-the-decompressed-limit:
  about: Produce
  versions: 13
  why: The limit applies to each record of a compressed batch, and not to an uncompressed batch.
  steps:
    - topic: $me
      configs: {max.decompressed.message.bytes: "10"}
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{TopicId: $id, PartitionData: [{Index: 0, Records: {Gzip: true, Records: [{Value: abcd}]}}]}]}
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{TopicId: $id, PartitionData: [{Index: 0, Records: {Gzip: true, Records: [{Value: abcde}]}}]}]}
    - Produce: {Acks: -1, TimeoutMs: 5000, TopicData: [{TopicId: $id, PartitionData: [{Index: 0, Records: {Records: [{Value: abcde}]}}]}]}
