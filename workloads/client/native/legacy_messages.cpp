#include "workloads/client/native/legacy_messages.h"

#include <zlib.h>

#include <optional>
#include <utility>
#include <vector>

#include "broker/wire/compression.h"
#include "broker/wire/record_batch.h"

namespace ordeal::client {
namespace {

constexpr std::size_t kLegacyDecompressedMax = std::size_t{64} << 20;

struct LegacyMessage {
  Offset offset = 0;
  std::int8_t magic = 0;
  wire::Codec codec = wire::Codec::none;
  WallMs timestamp = kNoTimestamp;
  std::optional<ByteView> key;
  std::optional<ByteView> value;
};

// Each function removes what it has read from `bytes`, and returns false if they are too short.
template <class Integer>
bool take_integer(ByteView& bytes, Integer& into) {
  if (bytes.size() < sizeof(Integer)) return false;
  into = load_be<Integer>(bytes.data());
  bytes = bytes.subspan(sizeof(Integer));
  return true;
}

bool take_nullable_bytes(ByteView& bytes, std::optional<ByteView>& into) {
  std::int32_t size = 0;
  if (!take_integer(bytes, size)) return false;
  if (size == -1) return true;
  if (size < 0 || std::cmp_greater(size, bytes.size())) return false;
  into = bytes.first(static_cast<std::size_t>(size));
  bytes = bytes.subspan(into->size());
  return true;
}

std::optional<LegacyMessage> take_legacy_message(ByteView& bytes) {
  LegacyMessage message;
  std::optional<ByteView> framed;
  if (!take_integer(bytes, message.offset) || !take_nullable_bytes(bytes, framed) || !framed) return std::nullopt;
  ByteView body = *framed;
  std::uint32_t crc = 0;
  if (!take_integer(body, crc) || body.size() < 2 || body[0] >= wire::kBatchMagic) return std::nullopt;
  if (crc != crc32_z(0, body.data(), body.size())) return std::nullopt;
  message.magic = static_cast<std::int8_t>(body[0]);
  const int codec = body[1] & wire::kCodecMask;
  if (codec > std::to_underlying(wire::Codec::lz4)) return std::nullopt;
  message.codec = static_cast<wire::Codec>(codec);
  body = body.subspan(2);
  if (message.magic == 1 && !take_integer(body, message.timestamp)) return std::nullopt;
  if (!take_nullable_bytes(body, message.key) || !take_nullable_bytes(body, message.value)) return std::nullopt;
  return message;
}

void append_as_batch(const LegacyMessage& message, Bytes& out) {
  wire::BatchBuilder builder({.base_offset = message.offset});
  builder.append(message.timestamp, message.key, message.value);
  const Bytes batch = builder.build();
  out.insert(out.end(), batch.begin(), batch.end());
}

// A compressed message holds further messages, and has the offset of the last one. In format 1, theirs are relative.
bool append_compressed(const LegacyMessage& wrapper, Bytes& out) {
  const Result<Bytes> plain =
      wire::decompress(wrapper.codec, wrapper.value.value_or(ByteView{}), kLegacyDecompressedMax);
  if (!plain || plain->empty()) return false;
  std::vector<LegacyMessage> messages;
  for (ByteView rest = *plain; !rest.empty();) {
    const std::optional<LegacyMessage> message = take_legacy_message(rest);
    if (!message || message->codec != wire::Codec::none || message->offset < 0) return false;
    if (!messages.empty() && message->offset <= messages.back().offset) return false;
    messages.push_back(*message);
  }
  if (messages.back().offset > wrapper.offset) return false;
  const Offset base = wrapper.offset - messages.back().offset;
  for (LegacyMessage& message : messages) {
    message.offset += base;
    append_as_batch(message, out);
  }
  return true;
}

}  // namespace

Slice convert_legacy_messages(const Slice& records) {
  Bytes converted;
  ByteView rest = records.view;
  while (const std::optional<LegacyMessage> message = take_legacy_message(rest)) {
    if (message->codec == wire::Codec::none) {
      append_as_batch(*message, converted);
    } else if (!append_compressed(*message, converted)) {
      break;
    }
  }
  return converted.empty() ? records : Slice::own(std::move(converted));
}

}  // namespace ordeal::client
