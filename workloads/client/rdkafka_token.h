// Supplies librdkafka with the OAuth token of security_properties.h.
#pragma once

#include <librdkafka/rdkafka.h>

#include "broker/base/result.h"

namespace ordeal::client {

void use_token_file(rd_kafka_conf_t* conf);
// A client that is blocked in a call needs new tokens too. Does nothing if the handle does not use tokens.
Status refresh_tokens_in_background(rd_kafka_t* handle);

}  // namespace ordeal::client
