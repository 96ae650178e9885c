// Finds out whether librdkafka can use a cluster.
#pragma once

#include "broker/base/result.h"
#include "workloads/client/client.h"

namespace ordeal::client {

// Succeeds if librdkafka gets a response to Metadata. Otherwise the error has its first complaint.
//
// It connects only to the bootstrap servers, each given as HOST:PORT. Outside the trial's network, an advertised
// address may be unreachable, or belong to another cluster. This needs a librdkafka with rd_kafka_conf_set_resolve_cb.
Status probe(const Properties& properties, int timeout_ms);

}  // namespace ordeal::client
