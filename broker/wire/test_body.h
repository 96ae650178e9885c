// Encodes a message without its frame, for tests that compare bytes.
#pragma once

#include "broker/base/bytes.h"

namespace ordeal::wire {

template <class T>
Bytes body_of(const T& message, std::int16_t version) {
  Bytes bytes;
  encode(message, version, bytes);
  return bytes;
}

}  // namespace ordeal::wire
