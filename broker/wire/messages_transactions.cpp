// Instantiates the coding of the messages about transactions.
#include "broker/wire/message_codec.h"
#include "broker/wire/messages/all.h"

namespace ordeal::wire {
ORDEAL_TXN_APIS(ORDEAL_WIRE_API)
}  // namespace ordeal::wire
