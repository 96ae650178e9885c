// Instantiates the coding of the messages of share groups.
#include "broker/wire/message_codec.h"
#include "broker/wire/messages/all.h"

namespace ordeal::wire {
ORDEAL_SHARE_APIS(ORDEAL_WIRE_API)
}  // namespace ordeal::wire
