// Sends DescribeConfigs to a broker of any release.
#pragma once

#include "broker/wire/messages/configs.h"
#include "workloads/client/native/cluster.h"

namespace ordeal::client {

// Kafka before 1.1 has only version 0, whose response does not say where a value comes from. Its `config_source` is
// then `default_config` or `unknown`.
env::Task<Result<wire::DescribeConfigsResponse>> describe_configs(NativeCluster* cluster, NodeId node,
                                                                  wire::DescribeConfigsRequest request,
                                                                  Instant deadline);

}  // namespace ordeal::client
