# Adding and removing voters of the metadata quorum (KIP-853).

requests-that-make-no-sense:
  about: AddRaftVoter
  own: true
  steps:
    - AddRaftVoter: {ClusterId: null, TimeoutMs: 1000, VoterId: 99, Listeners: &listeners [{Name: CONTROLLER, Host: 127.0.0.1, Port: 1}]}
    - AddRaftVoter: {ClusterId: null, TimeoutMs: 1000, VoterId: -1, VoterDirectoryId: AAAAAAAAAAAAAAAAAAAAAQ, Listeners: *listeners}
    - AddRaftVoter: {ClusterId: null, TimeoutMs: 1000, VoterId: 99, VoterDirectoryId: AAAAAAAAAAAAAAAAAAAAAQ, Listeners: [{Name: OTHER, Host: 127.0.0.1, Port: 1}]}
    - RemoveRaftVoter: {ClusterId: null, VoterId: 99}
    - RemoveRaftVoter: {ClusterId: null, VoterId: -1, VoterDirectoryId: AAAAAAAAAAAAAAAAAAAAAQ}

voter-and-stranger:
  about: AddRaftVoter
  own: true
  why: A voter cannot be added twice, and neither an unknown node nor the last voter can be removed.
  steps:
    - DescribeQuorum: &quorum {Topics: [{TopicName: __cluster_metadata, Partitions: [{PartitionIndex: 0}]}]}
      keep: {directory: Topics.0.Partitions.0.CurrentVoters.0.ReplicaDirectoryId}
    - AddRaftVoter: {ClusterId: null, TimeoutMs: 1000, VoterId: $n1, VoterDirectoryId: $directory, Listeners: *listeners}
    - RemoveRaftVoter: {ClusterId: null, VoterId: 99, VoterDirectoryId: AAAAAAAAAAAAAAAAAAAAAQ}
    - RemoveRaftVoter: {ClusterId: null, VoterId: $n1, VoterDirectoryId: AAAAAAAAAAAAAAAAAAAAAQ}
    - RemoveRaftVoter: {ClusterId: null, VoterId: $n1, VoterDirectoryId: $directory}

removed-and-added-again:
  about: AddRaftVoter
  nodes: 3
  own: true
  steps:
    - DescribeQuorum: *quorum
      given: true
      keep:
        directory: Topics.0.Partitions.0.CurrentVoters.ReplicaId=$n3.ReplicaDirectoryId
        listeners: Nodes.NodeId=$n3.Listeners
    - RemoveRaftVoter: {ClusterId: null, VoterId: $n3, VoterDirectoryId: $directory}
      patience: 30
    - RemoveRaftVoter: {ClusterId: null, VoterId: $n3, VoterDirectoryId: $directory}
      until: {ErrorCode: 127}
      patience: 30
      within: 30
    - AddRaftVoter: &third {ClusterId: null, TimeoutMs: 5000, VoterId: $n3, VoterDirectoryId: $directory, Listeners: $listeners}
      patience: 30
    - AddRaftVoter: *third
