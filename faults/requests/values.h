// Decodes and encodes any Kafka message as JSON with Kafka's field names.
//
// An id is a string in Kafka's text form. Bytes and records are binary values, so they are forwarded unchanged.
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

#include "broker/base/bytes.h"
#include "broker/base/result.h"
#include "faults/requests/schema.h"

namespace ordeal::requests {

using Values = nlohmann::json;

// Every frame begins with its size. When a message is encoded, a field that is left out gets its default, and a field
// that the version lacks is ignored.
struct Request {
  const Api* api = nullptr;
  std::int16_t version = 0;
  std::int32_t correlation = 0;
  std::string client;
  Values body;

  // As a broker does, it skips unknown tags and trailing bytes, and rejects a misplaced null.
  static Result<Request> decode(ByteView frame);
  [[nodiscard]] Bytes encode() const;
  [[nodiscard]] Result<Values> decode_response(ByteView frame) const;
  [[nodiscard]] Bytes encode_response(const Values& response) const;

  [[nodiscard]] bool has_response() const { return body.value("Acks", 1) != 0; }
};

// Returns the member, or null if it is missing. A range-based loop treats null as empty.
const Values& member(const Values& object, std::string_view name);
// Returns the name of the first error at any depth of a response, or an empty string.
std::string first_error(const Values& response);
// Replaces each binary value with its text if that is printable, and otherwise with "hex:" and its digits.
Values printable(Values values);

}  // namespace ordeal::requests
