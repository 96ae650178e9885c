# The layer below the APIs: unknown versions, unknown API keys and pipelined requests.

versions-of-the-future:
  about: ApiVersions
  versions: 4
  why: A client with a newer version gets the supported versions, in the oldest response format.
  steps:
    - ApiVersions: {ClientSoftwareName: ordeal, ClientSoftwareVersion: "1"}
      claims: 99
    - ApiVersions: {ClientSoftwareName: "", ClientSoftwareVersion: ""}
    - ApiVersions: {ClientSoftwareName: ordeal, ClientSoftwareVersion: "1 2"}

unknown-key:
  about: ApiVersions
  versions: 0
  steps:
    - ApiVersions: {}
      key: 999

unknown-version:
  about: Metadata
  versions: 9
  steps:
    - Metadata: {Topics: []}
      claims: 99

version-that-went:
  about: Produce
  versions: 3
  steps:
    - Produce: {}
      claims: 2

several-at-once:
  about: ListOffsets
  versions: 7
  why: Responses arrive in the order of the requests.
  steps:
    - ListOffsets: &end {ReplicaId: -1, Topics: [{Name: $stage, Partitions: [{PartitionIndex: 0, Timestamp: -1}]}]}
      via: a
      later: true
    - answer: a
    - ListOffsets: *end
      via: a

versions-of-another-node:
  about: ApiVersions
  versions: 5-
  why: A client that has reached the wrong cluster or node must bootstrap again (KIP-1242).
  steps:
    - DescribeCluster: {}
      keep: {cluster: ClusterId}
      given: true
    - ApiVersions: &intended {ClientSoftwareName: ordeal, ClientSoftwareVersion: "1", ClusterId: $cluster, NodeId: $n1}
      to: $n1
      given: true
    - ApiVersions: {<<: *intended, NodeId: 99}
    - ApiVersions: {<<: *intended, ClusterId: other}
