// Instantiates the coding of the data path's messages.
#include "broker/wire/message_codec.h"
#include "broker/wire/messages/all.h"

namespace ordeal::wire {
ORDEAL_DATA_APIS(ORDEAL_WIRE_API)
}  // namespace ordeal::wire
