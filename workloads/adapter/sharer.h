// A share group member that runs in an adapter process (docs/formats/adapter.md).
#pragma once

#include "workloads/adapter/clients.h"

namespace ordeal::adapter {

Result<std::unique_ptr<client::ShareClient>> make_sharer(std::shared_ptr<Process> process,
                                                         const client::Properties& properties,
                                                         const client::ShareSettings& settings,
                                                         std::vector<TopicPartition> table);

}  // namespace ordeal::adapter
