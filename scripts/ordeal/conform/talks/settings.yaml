# Topic and broker settings.

every-topic-key:
  about: DescribeConfigs
  why: Every key is returned with its value, its source and its synonyms.
  steps:
    - topic: $me
    - DescribeConfigs: {Resources: [{ResourceType: 2, ResourceName: $me, ConfigurationKeys: null}], IncludeSynonyms: true}

unknown-resources:
  about: DescribeConfigs
  steps:
    - DescribeConfigs: {Resources: [{ResourceType: 2, ResourceName: no-such-topic, ConfigurationKeys: null}]}
    - DescribeConfigs: {Resources: [{ResourceType: 4, ResourceName: "99", ConfigurationKeys: []}]}
    - DescribeConfigs: {Resources: [{ResourceType: 4, ResourceName: abc, ConfigurationKeys: []}]}

changed-step-by-step:
  about: IncrementalAlterConfigs
  steps:
    - topic: $me
    - IncrementalAlterConfigs: {Resources: [{ResourceType: 2, ResourceName: $me, Configs: [{Name: cleanup.policy, ConfigOperation: 2, Value: compact}]}]}
    - settle: true
    - &look
      DescribeConfigs: {Resources: [{ResourceType: 2, ResourceName: $me, ConfigurationKeys: [cleanup.policy]}]}
      version: 4
    - IncrementalAlterConfigs: {Resources: [{ResourceType: 2, ResourceName: $me, Configs: [{Name: cleanup.policy, ConfigOperation: 3, Value: delete}]}]}
    - settle: true
    - *look
    - IncrementalAlterConfigs: {Resources: [{ResourceType: 2, ResourceName: $me, Configs: [{Name: cleanup.policy, ConfigOperation: 1, Value: null}]}]}
    - settle: true
    - *look
    - IncrementalAlterConfigs: {Resources: [{ResourceType: 2, ResourceName: $me, Configs: [{Name: no.such.key, ConfigOperation: 0, Value: "1"}]}]}
    - IncrementalAlterConfigs: {Resources: [{ResourceType: 2, ResourceName: no-such-topic, Configs: [{Name: retention.ms, ConfigOperation: 0, Value: "1"}]}]}

of-a-group:
  about: IncrementalAlterConfigs
  steps:
    - IncrementalAlterConfigs: {Resources: [{ResourceType: 32, ResourceName: $me, Configs: [{Name: consumer.session.timeout.ms, Value: "50000"}]}]}
    - settle: true
    - DescribeConfigs: {Resources: [{ResourceType: 32, ResourceName: $me, ConfigurationKeys: [consumer.session.timeout.ms]}]}
    - ListConfigResources: {ResourceTypes: [32]}
    - IncrementalAlterConfigs: {Resources: [{ResourceType: 32, ResourceName: $me, Configs: [{Name: consumer.session.timeout.ms, Value: "1"}]}]}

of-client-metrics:
  about: ListConfigResources
  steps:
    - IncrementalAlterConfigs: {Resources: [{ResourceType: 16, ResourceName: $me, Configs: [{Name: interval.ms, Value: "50000"}]}]}
    - settle: true
    - ListConfigResources: {ResourceTypes: [16]}
    - IncrementalAlterConfigs: {Resources: [{ResourceType: 16, ResourceName: $me, Configs: [{Name: interval.ms, ConfigOperation: 1, Value: null}]}]}

of-brokers:
  about: IncrementalAlterConfigs
  why: Some settings can be changed at run time, and others cannot.
  own: true
  steps:
    - IncrementalAlterConfigs: {ValidateOnly: true, Resources: [{ResourceType: 4, ResourceName: "", Configs: [{Name: log.retention.ms, Value: "50000"}]}]}
    - IncrementalAlterConfigs: {ValidateOnly: true, Resources: [{ResourceType: 4, ResourceName: "", Configs: [{Name: log.retention.ms, Value: soon}]}]}
    - IncrementalAlterConfigs: {ValidateOnly: true, Resources: [{ResourceType: 4, ResourceName: "", Configs: [{Name: log.retention.hours, Value: "5"}]}]}

feature-at-its-level:
  about: UpdateFeatures
  own: true
  steps:
    - UpdateFeatures: {timeoutMs: 5000, FeatureUpdates: [{Feature: transaction.version, MaxVersionLevel: 2}]}
    - UpdateFeatures: {timeoutMs: 5000, FeatureUpdates: [{Feature: transaction.version, MaxVersionLevel: 1}]}
    - UpdateFeatures: {timeoutMs: 5000, FeatureUpdates: [{Feature: transaction.version, MaxVersionLevel: 9}]}
