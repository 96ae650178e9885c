// Parses sasl.jaas.config: `LoginModule required name="value" ...;`
#pragma once

#include <string_view>

#include "broker/base/config.h"

namespace ordeal::security {

// Returns the options of the only login module. An error names a position, and never quotes the text.
Result<ConfigMap> parse_jaas_options(std::string_view text);

}  // namespace ordeal::security
