// Requests of APIs that Apache Kafka 4.3 serves and this broker does not: refused in the format of their own answers,
// so that a client hears what is the matter instead of finding its connection closed.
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
  wire::Versions versions;      // those that the row is about; an API may have several rows
  std::int16_t first_flexible;  // request and response are flexible from this version on
  std::string_view request;     // patterns: see unserved.cpp
  std::string_view response;
  wire::ErrorCode code = wire::ErrorCode::unsupported_version;
};

std::span<const UnservedApi> unserved_apis();                              // by key
const UnservedApi* find_unserved(std::int16_t key, std::int16_t version);  // nullptr: Kafka does not know it either

// `frame` is the whole request. Errc::corrupt: it is none of this API.
Result<wire::GatheredFrame> refuse_unserved(const UnservedApi& api, const Slice& frame);

}  // namespace ordeal::server
