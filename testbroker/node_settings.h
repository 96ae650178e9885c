// The settings with which a node of a test broker starts.
#pragma once

#include <vector>

#include "testbroker/addresses.h"
#include "testbroker/directory.h"

namespace ordeal::testbroker {

NodeId voters_of(const Options& options);  // they are the first nodes

// Writes the node's file of settings. `generated` ones replace the defaults for tests, and yield to the user's.
// `addresses` has those of every node up to this one, and of every voter.
void write_settings(const Options& options, const Settings& generated, const std::vector<Addresses>& addresses,
                    const Directory& directory, NodeId node);

// Returns the user's settings as KEY=VALUE, for the command line. Secrets are in the file instead.
std::vector<std::string> overrides_of(const Options& options);

}  // namespace ordeal::testbroker
