// Serializes values of __consumer_offsets that are described like protocol messages. Each has the flexible version 0.
#pragma once

#include <fmt/format.h>

#include "broker/wire/message_codec.h"

namespace ordeal::coord::group::stored {

template <class Value>
Bytes write(const Value& value) {
  Bytes out(sizeof(std::int16_t));
  wire::Encoder(out, 0, true).message(value);
  return out;
}

template <class Value>
Status read(ByteView bytes, Value& value, const char* what) {
  if (bytes.size() < sizeof(std::int16_t)) return fail(Errc::corrupt, fmt::format("{}: no version", what));
  const auto version = load_be<std::int16_t>(bytes.data());
  if (version != 0)
    return fail(version < 0 ? Errc::corrupt : Errc::unsupported, fmt::format("{} version {}", what, version));
  const ByteView rest = bytes.subspan(sizeof(std::int16_t));
  return wire::Decoder(Slice::own(Bytes(rest.begin(), rest.end())), 0, true, what).message(value);
}

}  // namespace ordeal::coord::group::stored
