// librdkafka has no callback for a new producer epoch, so its `eos` debug log is the only record of the cause.
#pragma once

#include <optional>
#include <string_view>

#include "workloads/client/client.h"

namespace ordeal::client {

// Returns the reset that this log line announces, if a broker's response caused one.
std::optional<Reset> reset_in_log(std::string_view line);

}  // namespace ordeal::client
