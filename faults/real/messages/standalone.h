// The message proxy without a nemesis, for the test broker. It needs no privileges (docs/internals/nemesis.md).
#pragma once

#include <string_view>

#include "broker/base/result.h"

namespace ordeal::nemesis {

// Standard input is the control socket. It returns only if the configuration or a command is invalid.
Error run_standalone_proxy(std::string_view configuration);

}  // namespace ordeal::nemesis
