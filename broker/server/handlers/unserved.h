// Rejects requests for APIs that Apache Kafka 4.4 supports and this broker does not. Each gets an error in its own
// response format, so that the client sees the reason instead of a closed connection.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "broker/base/bytes.h"
#include "broker/base/result.h"
#include "broker/wire/api.h"
#include "broker/wire/error_codes.h"

namespace ordeal::server {

struct UnservedApi {
  std::int16_t key;
  std::string_view name;
  wire::Versions versions;      // the versions of this row; an API may have several rows
  std::int16_t first_flexible;  // request and response are flexible from this version on
  std::string_view request;     // patterns: see unserved.cpp
  std::string_view response;
  wire::ErrorCode code = wire::ErrorCode::unsupported_version;
};

std::span<const UnservedApi> unserved_apis();                              // sorted by key
const UnservedApi* find_unserved(std::int16_t key, std::int16_t version);  // nullptr if Kafka lacks it too

// `frame` is the entire request. Fails with Errc::corrupt if it is not a valid request of this API.
Result<wire::GatheredFrame> refuse_unserved(const UnservedApi& api, const Slice& frame);

}  // namespace ordeal::server
