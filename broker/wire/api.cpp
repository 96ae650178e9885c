// The table of APIs (PROTOCOL facts: Kafka 4.4's ranges), headers and frames.
#include "broker/wire/api.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <limits>

#include "broker/base/check.h"
#include "broker/wire/codec.h"
#include "broker/wire/message_codec.h"

namespace ordeal::wire {
namespace {

constexpr std::int16_t kNeverFlexible = std::numeric_limits<std::int16_t>::max();

constexpr auto kApis = [] {
#define ORDEAL_RANGE(Name, name, key, from, to, first, last, flexible) \
  ApiVersionRange{ApiKey::name, #Name, {from, to}, {first, last}, flexible},
  std::array apis{ORDEAL_APIS(ORDEAL_RANGE)};
#undef ORDEAL_RANGE
  std::ranges::sort(apis, {}, &ApiVersionRange::key);
  return apis;
}();

constexpr std::size_t kFrameSizeField = 4;

}  // namespace

std::span<const ApiVersionRange> all_apis() { return kApis; }

const ApiVersionRange* find_api(std::int16_t key) {
  const auto* at = std::lower_bound(
      kApis.begin(), kApis.end(), key,
      [](const ApiVersionRange& api, std::int16_t wanted) { return static_cast<std::int16_t>(api.key) < wanted; });
  return at != kApis.end() && static_cast<std::int16_t>(at->key) == key ? at : nullptr;
}

const ApiVersionRange& api_of(ApiKey key) {
  const ApiVersionRange* api = find_api(static_cast<std::int16_t>(key));
  ORDEAL_CHECK(api != nullptr, "api key {}", static_cast<int>(key));
  return *api;
}

Result<DecodedHeader> decode_request_header(const Slice& frame) {
  Reader reader(frame);
  DecodedHeader decoded;
  decoded.header.api_key = reader.integer<std::int16_t>();
  decoded.header.api_version = reader.integer<std::int16_t>();
  decoded.header.correlation_id = reader.integer<std::int32_t>();
  if (!reader.ok()) return fail(Errc::corrupt, fmt::format("request header: {}", reader.failure()));
  decoded.api = find_api(decoded.header.api_key);
  if (decoded.api == nullptr) return decoded;
  // The client id keeps its old encoding even in the flexible header, so that a broker can read it at any version.
  if (const auto client_id = reader.string(Style::old)) decoded.header.client_id.emplace(*client_id);
  if (decoded.api->flexible(decoded.header.api_version)) reader.skip_tags();
  if (!reader.ok()) {
    return fail(Errc::corrupt, fmt::format("request header at byte {}: {}", reader.failed_at(), reader.failure()));
  }
  decoded.supported = decoded.api->supported.has(decoded.header.api_version);
  decoded.body = reader.rest();
  return decoded;
}

// ApiVersions answers before either side knows the other's versions, so its header stays at version 0.
bool flexible_response_header(const ApiVersionRange& api, std::int16_t version) {
  return api.key != ApiKey::api_versions && api.flexible(version);
}

void begin_request_frame(const RequestHeader& header, ApiKey key, Bytes& out) {
  out.resize(kFrameSizeField);
  Writer writer(out);
  writer.integer(static_cast<std::int16_t>(key));
  writer.integer(header.api_version);
  writer.integer(header.correlation_id);
  if (header.client_id) {
    writer.string(*header.client_id, Style::old);
  } else {
    writer.null_string(Style::old);
  }
  if (api_of(key).flexible(header.api_version)) writer.uvarint(0);
}

void begin_response_frame(std::int32_t correlation_id, ApiKey key, std::int16_t version, Bytes& out) {
  out.resize(kFrameSizeField);
  Writer writer(out);
  writer.integer(correlation_id);
  if (flexible_response_header(api_of(key), version)) writer.uvarint(0);
}

void finish_frame(Bytes& out, std::size_t size) {
  ORDEAL_CHECK(size - kFrameSizeField <= 0x7fffffff, "frame of {} bytes", size);
  store_be<std::int32_t>(out.data(), static_cast<std::int32_t>(size - kFrameSizeField));
}

std::size_t GatheredFrame::size() const {
  std::size_t size = own.size();
  for (const Piece& piece : pieces) size += piece.bytes.size();
  return size;
}

void GatheredFrame::append_to(std::vector<ByteView>& parts) const {
  std::size_t begin = 0;
  for (const Piece& piece : pieces) {
    parts.push_back(ByteView(own).subspan(begin, piece.before - begin));
    parts.push_back(piece.bytes.view);
    begin = piece.before;
  }
  if (begin < own.size()) parts.push_back(ByteView(own).subspan(begin));
}

Result<ResponseHead> decode_response_header(const Slice& frame, ApiKey key, std::int16_t version) {
  Reader reader(frame);
  const auto correlation_id = reader.integer<std::int32_t>();
  if (flexible_response_header(api_of(key), version)) reader.skip_tags();
  if (!reader.ok()) {
    return fail(Errc::corrupt, fmt::format("{} response header at byte {}: {}", api_of(key).name, reader.failed_at(),
                                           reader.failure()));
  }
  return ResponseHead{correlation_id, reader.rest()};
}

Result<std::int32_t> peek_correlation_id(ByteView frame) {
  if (frame.size() < 4)
    return fail(Errc::corrupt, fmt::format("response of {} bytes has no correlation id", frame.size()));
  return load_be<std::int32_t>(frame.data());
}

}  // namespace ordeal::wire
