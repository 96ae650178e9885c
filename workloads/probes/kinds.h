// The names of the probes, and the broker settings that they need.
#pragma once

#include <array>
#include <string_view>

#include "broker/base/config.h"

namespace ordeal::probes {

inline constexpr auto kProbeKinds =
    std::to_array<std::string_view>({"classic-group", "consumer-group", "share-group", "share-partition", "log",
                                     "transactions", "admin", "offset-expiry", "table", "streams-group"});

int index_of(std::string_view kind);

// Whether these broker settings allow the loss of acknowledged records, which no model can predict.
bool may_lose_records(const ConfigMap& settings);

// Timeouts that pass within a simulation. A scenario's own settings take precedence.
ConfigMap probe_settings();

}  // namespace ordeal::probes
