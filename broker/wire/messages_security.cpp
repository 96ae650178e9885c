// Instantiates the coding of the messages about logins, ACLs and quotas.
#include "broker/wire/message_codec.h"
#include "broker/wire/messages/all.h"

namespace ordeal::wire {
ORDEAL_SECURITY_APIS(ORDEAL_WIRE_API)
}  // namespace ordeal::wire
