// Instantiates the coding of the messages about the cluster, its topics and its configuration.
#include "broker/wire/message_codec.h"
#include "broker/wire/messages/all.h"

namespace ordeal::wire {
ORDEAL_ADMIN_APIS(ORDEAL_WIRE_API)
}  // namespace ordeal::wire
