# Differences that stay, by their reason. An entry excuses each of its places (step and field) in each of its conversations, and fails
# once one of them is not needed. `./ordeal conform --document` writes the table of docs/conform.md from this file.

"Not served: SASL, access control lists, SCRAM credentials, delegation tokens and client quotas":
  - in: &apis
      generated/ApiVersions/plain@0-4 generated/ApiVersions/more@0-4 generated/ApiVersions/cut@0-2
      generated/ApiVersions/tagged@3-4
      generated/ApiVersions/ClientSoftwareName=long@3-4
      generated/ApiVersions/ClientSoftwareName=unknown@3-4
      generated/ApiVersions/ClientSoftwareVersion=long@3-4
      generated/ApiVersions/ClientSoftwareVersion=unknown@3-4
    at: 1.ApiKeys[17]; 1.ApiKeys[29]; 1.ApiKeys[30]; 1.ApiKeys[31]; 1.ApiKeys[36]; 1.ApiKeys[38]; 1.ApiKeys[39];
      1.ApiKeys[40]; 1.ApiKeys[41]; 1.ApiKeys[48]; 1.ApiKeys[49]; 1.ApiKeys[50]; 1.ApiKeys[51]

"Not served: streams groups (KIP-1071)":
  - in: *apis
    at: 1.ApiKeys[88]; 1.ApiKeys[89]
  - in: &levels
      generated/ApiVersions/plain@3-4
      generated/ApiVersions/tagged@3-4
      generated/ApiVersions/more@3-4
      generated/ApiVersions/ClientSoftwareName=long@3-4
      generated/ApiVersions/ClientSoftwareName=unknown@3-4
      generated/ApiVersions/ClientSoftwareVersion=long@3-4
      generated/ApiVersions/ClientSoftwareVersion=unknown@3-4
    at: 1.FinalizedFeatures[streams.version]
  - in: &ranges
      generated/ApiVersions/plain@4
      generated/ApiVersions/tagged@4
      generated/ApiVersions/more@4
      generated/ApiVersions/ClientSoftwareName=long@4
      generated/ApiVersions/ClientSoftwareName=unknown@4
      generated/ApiVersions/ClientSoftwareVersion=long@4
      generated/ApiVersions/ClientSoftwareVersion=unknown@4
    at: 1.SupportedFeatures[streams.version]

"Not served: share groups (KIP-932)":
  - in: *apis
    at: 1.ApiKeys[76]; 1.ApiKeys[77]; 1.ApiKeys[78]; 1.ApiKeys[79]; 1.ApiKeys[83]; 1.ApiKeys[84];
      1.ApiKeys[85]; 1.ApiKeys[86]; 1.ApiKeys[87]; 1.ApiKeys[90]; 1.ApiKeys[91]; 1.ApiKeys[92]
  - in: *levels
    at: 1.FinalizedFeatures[share.version]
  - in: *ranges
    at: 1.SupportedFeatures[share.version]

"Released default: `log.flush.interval.messages` is 1":
  - in: settings/every-topic-key@1-4 generated/DescribeConfigs/Resources.ConfigurationKeys=empty@1,4
    at: "2.Results[$me].Configs[flush.messages].Synonyms[log.flush.interval.messages #2].Value"

"Released default: `min.insync.replicas` is read from the file at every start; a new Kafka cluster copies it into its metadata once":
  - in: cluster/minimum-of-a-new-cluster@4
    at: 1.Results[$stage].Configs[min.insync.replicas].ConfigSource

"Released default: `segment.bytes` may be below 1 MiB":
  - in: topics/small-segments@4
    at: 1.Topics[$me].ErrorCode; 1.Topics[$me].ErrorMessage

"Released default: a producer that cannot have been forgotten has to begin with sequence 0; Kafka takes any, and may reorder (KAFKA-14359)":
  - in: produce/unknown-producer-begins-late@3,9
    at: 2.Responses[$me].PartitionResponses[0].ErrorCode; 2.Responses[$me].PartitionResponses[0].BaseOffset
  - in: produce/unknown-producer-begins-late@13
    at: 2.Responses[id 1].PartitionResponses[0].ErrorCode; 2.Responses[id 1].PartitionResponses[0].BaseOffset

"An empty group that changes its protocol counts its epochs on; Kafka begins anew, so that an old member's epoch may be valid again":
  - in: consumers/an-empty-group-changes-its-protocol@1
    at: 4.GenerationId
