# ACLs, quotas and SCRAM credentials, on the broker that access.py describes.

acls-are-created-matched-and-deleted:
  about: DeleteAcls
  secured: true
  steps:
    - CreateAcls:
        Creations:
          - {ResourceType: 2, ResourceName: $me-a, Principal: "User:$me", Host: "*", Operation: 3, PermissionType: 3}
          - {ResourceType: 2, ResourceName: $me-a, Principal: "User:$me", Host: "*", Operation: 3, PermissionType: 3}
          - {ResourceType: 2, ResourceName: $me, ResourcePatternType: 4, Principal: "User:$me", Host: 10.0.0.1, Operation: 4, PermissionType: 2}
          - {ResourceType: 3, ResourceName: $me-a, Principal: "User:$me", Host: "*", Operation: 2, PermissionType: 3}
    - settle: true
    - DescribeAcls: {ResourceTypeFilter: 2, ResourceNameFilter: $me-a, PatternTypeFilter: 2, PrincipalFilter: "User:$me", HostFilter: null, Operation: 1, PermissionType: 1}
    - DescribeAcls: {ResourceTypeFilter: 1, ResourceNameFilter: $me, PatternTypeFilter: 3, PrincipalFilter: null, HostFilter: null, Operation: 1, PermissionType: 1}
    - DeleteAcls: {Filters: [{ResourceTypeFilter: 1, ResourceNameFilter: $me-ab, PatternTypeFilter: 2, PrincipalFilter: "User:$me", HostFilter: null, Operation: 1, PermissionType: 1}]}
    - settle: true
    - DescribeAcls: {ResourceTypeFilter: 2, PatternTypeFilter: 1, PrincipalFilter: "User:$me", ResourceNameFilter: null, HostFilter: null, Operation: 1, PermissionType: 1}

an-acl-is-created:
  about: CreateAcls
  secured: true
  steps: &create_and_describe
    - CreateAcls: {Creations: [{ResourceType: 3, ResourceName: $me, Principal: "User:$me", Host: "*", Operation: 3, PermissionType: 3}]}
    - settle: true
    - DescribeAcls: {ResourceTypeFilter: 3, ResourceNameFilter: $me, PrincipalFilter: null, HostFilter: null, Operation: 1, PermissionType: 1}

an-acl-is-described:
  about: DescribeAcls
  secured: true
  steps: *create_and_describe

invalid-acls:
  about: CreateAcls
  versions: "3"
  secured: true
  steps:
    - CreateAcls: {Creations: [{ResourceType: 2, ResourceName: "", Principal: "User:a", Host: "*", Operation: 3, PermissionType: 3}]}
    - CreateAcls: {Creations: [{ResourceType: 4, ResourceName: $me, Principal: "User:a", Host: "*", Operation: 3, PermissionType: 3}]}
    - CreateAcls: {Creations: [{ResourceType: 2, ResourceName: $me, Principal: a, Host: "*", Operation: 3, PermissionType: 3}]}

a-grant-takes-effect-and-is-revoked:
  about: Metadata
  versions: 8,13
  secured: true
  steps:
    - topic: $me
    - Metadata: &describe {Topics: [{Name: $me}], IncludeTopicAuthorizedOperations: true}
      user: no_acl
    - CreateAcls: {Creations: [{ResourceType: 2, ResourceName: $me, Principal: "User:no_acl", Host: "*", Operation: 4, PermissionType: 3}]}
    - settle: true
    - Metadata: *describe
      user: no_acl
    - Metadata: {Topics: null}
      user: no_acl
    - DeleteAcls: {Filters: [{ResourceTypeFilter: 2, ResourceNameFilter: $me, PrincipalFilter: null, HostFilter: null, Operation: 1, PermissionType: 1}]}
    - settle: true
    - Metadata: *describe
      user: no_acl

quotas-are-set-described-and-removed:
  about: DescribeClientQuotas
  secured: true
  steps:
    - AlterClientQuotas:
        Entries:
          - {Entity: [{EntityType: user, EntityName: $me}], Ops: [{Key: producer_byte_rate, Value: 1000}, {Key: consumer_byte_rate, Value: 2000}]}
          - {Entity: [{EntityType: user, EntityName: $me}, {EntityType: client-id, EntityName: null}], Ops: [{Key: producer_byte_rate, Value: 5}]}
    - settle: true
    - DescribeClientQuotas: {Strict: true, Components: [{EntityType: user, MatchType: 0, Match: $me}]}
    - DescribeClientQuotas: {Components: [{EntityType: user, MatchType: 0, Match: $me}, {EntityType: client-id, MatchType: 1, Match: null}]}
    - AlterClientQuotas: {Entries: [{Entity: [{EntityType: user, EntityName: $me}], Ops: [{Key: producer_byte_rate, Value: 1.5}]}]}
    - AlterClientQuotas: {Entries: [{Entity: [{EntityType: user, EntityName: $me}], Ops: [{Key: producer_byte_rate, Remove: true}]}]}
    - settle: true
    - DescribeClientQuotas: {Strict: true, Components: [{EntityType: user, MatchType: 0, Match: $me}]}

credentials-are-set-described-and-removed:
  about: AlterUserScramCredentials
  secured: true
  steps:
    - AlterUserScramCredentials:
        Upsertions:
          - {Name: $me, Mechanism: 2, Iterations: 4096, Salt: salt, SaltedPassword: password}
          - {Name: $me-few, Mechanism: 1, Iterations: 4095, Salt: salt, SaltedPassword: password}
          - {Name: $me-many, Mechanism: 1, Iterations: 16385, Salt: salt, SaltedPassword: password}
    - settle: true
    - DescribeUserScramCredentials: &describe_user {Users: [{Name: $me}]}
    - AlterUserScramCredentials: {Deletions: [{Name: $me, Mechanism: 1}]}
    - AlterUserScramCredentials: {Deletions: [{Name: $me, Mechanism: 2}]}
    - settle: true
    - DescribeUserScramCredentials: *describe_user

acl-hosts-may-be-subnets:
  about: CreateAcls
  versions: 3
  secured: true
  why: A host with a slash must be in CIDR notation (KIP-1276).
  steps:
    - CreateAcls: {Creations: [&subnet {ResourceType: 2, ResourceName: $me, Principal: "User:$me", Host: 10.0.0.1/8, Operation: 3, PermissionType: 2}]}
    - CreateAcls: {Creations: [{<<: *subnet, Host: "2001:db8::/32"}]}
    - CreateAcls: {Creations: [{<<: *subnet, Host: "10.0.0.0/33"}]}
    - CreateAcls: {Creations: [{<<: *subnet, Host: "::/129"}]}
    - CreateAcls: {Creations: [{<<: *subnet, Host: "10.0.0/8"}]}
    - CreateAcls: {Creations: [{<<: *subnet, Host: ""}]}
