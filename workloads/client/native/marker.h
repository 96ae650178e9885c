// Reads transaction markers as Kafka's consumers do, from their keys alone.
#pragma once

#include <array>
#include <optional>

#include "broker/wire/record_batch.h"

namespace ordeal::client {

// Returns nothing for other control records, and for a malformed key.
inline std::optional<wire::ControlType> marker_type(wire::Record record) {
  static constexpr std::array<std::uint8_t, 6> kValidValue{};
  record.value = ByteView(kValidValue);
  const auto marker = wire::parse_control_record(record);
  if (!marker || marker->type < 0 || marker->type > 1) return std::nullopt;
  return static_cast<wire::ControlType>(marker->type);
}

}  // namespace ordeal::client
