// Reads message formats 0 and 1, which Kafka before 4.0 stores if log.message.format.version is below 0.11.
#pragma once

#include "broker/base/bytes.h"

namespace ordeal::client {

// Replaces the leading messages of the old formats with record batches of one record each, which have no leader epoch.
// If there is no such message, or the first one is corrupt or incomplete, it returns `records` unchanged. Otherwise it
// drops whatever follows those messages, and the next fetch starts there.
Slice convert_legacy_messages(const Slice& records);

}  // namespace ordeal::client
