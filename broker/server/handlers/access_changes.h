// Tries a change of a broker's access restrictions before it is stored.
#pragma once

#include "broker/server/services.h"
#include "broker/wire/messages/configs.h"

namespace ordeal::server {

// The values must have been validated one by one. With `replace`, the settings that are not named are removed.
env::Task<Status> check_access_change(Services* services,
                                      wire::IncrementalAlterConfigsRequest::AlterConfigsResource change, bool replace);

}  // namespace ordeal::server
