#include "broker/coord/group/records.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/wire/codec.h"

namespace ordeal::coord::group {
namespace {

using wire::Reader;
using wire::Style;
using wire::Writer;

constexpr std::int16_t kOffsetKeyVersion = 1;
constexpr std::int16_t kGroupKeyVersion = 2;
// Version 1 is the only one with an expiry of its own; 4 is the first flexible one, its tag 0 the topic's id.
constexpr std::int16_t kOffsetValueVersion = 4;
constexpr std::int16_t kOffsetValueVersionWithExpiry = 1;
constexpr std::uint32_t kTopicIdTag = 0;
constexpr std::int16_t kGroupValueVersion = 3;
constexpr std::int16_t kNewestValueVersion = 4;

Bytes offset_key_bytes(const OffsetKey& key) {
  Bytes out;
  Writer writer(out);
  writer.integer(kOffsetKeyVersion);
  writer.string(key.group, Style::old);
  writer.string(key.topic, Style::old);
  writer.integer(key.partition);
  return out;
}

Bytes group_key_bytes(const std::string& group) {
  Bytes out;
  Writer writer(out);
  writer.integer(kGroupKeyVersion);
  writer.string(group, Style::old);
  return out;
}

void write_nullable(Writer& writer, const std::optional<std::string>& text) {
  if (text) {
    writer.string(*text, Style::old);
  } else {
    writer.null_string(Style::old);
  }
}

std::optional<std::string> read_nullable(Reader& reader, Style style) {
  const auto text = reader.string(style);
  return text ? std::optional<std::string>(*text) : std::nullopt;
}

std::string read_text(Reader& reader, Style style) {
  const auto text = reader.string(style);
  if (!text && reader.ok()) reader.fail("null is not allowed");
  return text ? std::string(*text) : std::string();
}

Bytes read_bytes(Reader& reader, Style style) {
  const auto bytes = reader.bytes(style);
  return bytes ? Bytes(bytes->view.begin(), bytes->view.end()) : Bytes();
}

Status whole(const Reader& reader, const char* what) {
  if (!reader.ok()) {
    return fail(Errc::corrupt, fmt::format("{} at byte {}: {}", what, reader.failed_at(), reader.failure()));
  }
  if (reader.remaining() != 0) return fail(Errc::corrupt, fmt::format("{}: {} bytes over", what, reader.remaining()));
  return {};
}

Result<std::int16_t> value_version(Reader& reader, const char* what) {
  const auto version = reader.integer<std::int16_t>();
  if (!reader.ok() || version < 0) return fail(Errc::corrupt, fmt::format("{}: no version", what));
  if (version > kNewestValueVersion) return fail(Errc::unsupported, fmt::format("{} version {}", what, version));
  return version;
}

void write_member(Writer& writer, const MemberValue& member) {
  writer.string(member.member_id, Style::old);
  write_nullable(writer, member.instance_id);
  writer.string(member.client_id, Style::old);
  writer.string(member.client_host, Style::old);
  writer.integer(member.rebalance_timeout_ms);
  writer.integer(member.session_timeout_ms);
  writer.bytes(member.subscription, Style::old);
  writer.bytes(member.assignment, Style::old);
}

MemberValue read_member(Reader& reader, std::int16_t version, Style style) {
  MemberValue member;
  member.member_id = read_text(reader, style);
  if (version >= 3) member.instance_id = read_nullable(reader, style);
  member.client_id = read_text(reader, style);
  member.client_host = read_text(reader, style);
  if (version >= 1) member.rebalance_timeout_ms = reader.integer<std::int32_t>();
  member.session_timeout_ms = reader.integer<std::int32_t>();
  if (version < 1) member.rebalance_timeout_ms = member.session_timeout_ms;
  member.subscription = read_bytes(reader, style);
  member.assignment = read_bytes(reader, style);
  if (style == Style::compact) reader.skip_tags();
  return member;
}

}  // namespace

Record offset_record(const OffsetKey& key, const OffsetValue& value) {
  const std::int16_t version = value.expire_timestamp ? kOffsetValueVersionWithExpiry : kOffsetValueVersion;
  const Style style = version >= 4 ? Style::compact : Style::old;
  Bytes out;
  Writer writer(out);
  writer.integer(version);
  writer.integer(value.offset);
  if (version >= 3) writer.integer(value.leader_epoch);
  writer.string(value.metadata, style);
  writer.integer(value.commit_timestamp);
  if (version == 1) writer.integer(*value.expire_timestamp);
  if (version >= 4 && value.topic_id.is_zero()) writer.uvarint(0);
  if (version >= 4 && !value.topic_id.is_zero()) {
    writer.uvarint(1);
    writer.uvarint(kTopicIdTag);
    writer.uvarint(static_cast<std::uint32_t>(value.topic_id.bytes.size()));
    writer.uuid(value.topic_id);
  }
  return {offset_key_bytes(key), std::move(out)};
}

Record offset_tombstone(const OffsetKey& key) { return {offset_key_bytes(key), std::nullopt}; }

Record group_record(const std::string& group, const GroupValue& value) {
  Bytes out;
  Writer writer(out);
  writer.integer(kGroupValueVersion);
  writer.string(value.protocol_type, Style::old);
  writer.integer(value.generation);
  write_nullable(writer, value.protocol);
  write_nullable(writer, value.leader);
  writer.integer(value.state_timestamp);
  writer.array_count(value.members.size(), Style::old);
  for (const MemberValue& member : value.members) write_member(writer, member);
  return {group_key_bytes(group), std::move(out)};
}

Record group_tombstone(const std::string& group) { return {group_key_bytes(group), std::nullopt}; }

Result<Key> read_key(ByteView bytes) {
  Reader reader(bytes);
  const auto version = reader.integer<std::int16_t>();
  if (!reader.ok()) return fail(Errc::corrupt, "offsets key: no version");
  if (const auto kind = ConsumerKey::kind_of(version)) {
    ConsumerKey key{*kind, read_text(reader, Style::old), ""};
    if (key.names_member()) key.member = read_text(reader, Style::old);
    ORDEAL_TRY(whole(reader, "consumer group key"));
    return key;
  }
  if (version < 0 || version > kGroupKeyVersion) {
    Result<std::optional<ShareKey>> of_shares = ShareKey::read(bytes);
    if (!of_shares) return fail(of_shares.error());
    return *of_shares ? Key(std::move(**of_shares)) : UnknownKey{version};
  }
  std::string group = read_text(reader, Style::old);
  if (version == kGroupKeyVersion) {
    ORDEAL_TRY(whole(reader, "group key"));
    return GroupKey{std::move(group)};
  }
  OffsetKey key{std::move(group), read_text(reader, Style::old), 0};
  key.partition = reader.integer<PartitionId>();
  ORDEAL_TRY(whole(reader, "offset key"));
  return key;
}

Result<OffsetValue> read_offset_value(ByteView bytes) {
  Reader reader(bytes);
  const Result<std::int16_t> version = value_version(reader, "offset value");
  if (!version) return fail(version.error());
  const Style style = *version >= 4 ? Style::compact : Style::old;
  OffsetValue value;
  value.offset = reader.integer<Offset>();
  if (*version >= 3) value.leader_epoch = reader.integer<LeaderEpoch>();
  value.metadata = read_text(reader, style);
  value.commit_timestamp = reader.integer<WallMs>();
  if (*version == 1) {
    const auto expires = reader.integer<WallMs>();
    if (expires != kNoTimestamp) value.expire_timestamp = expires;
  }
  for (std::uint32_t tags = *version >= 4 ? reader.uvarint() : 0; tags > 0 && reader.ok(); --tags) {
    const std::uint32_t tag = reader.uvarint();
    const std::uint32_t size = reader.uvarint();
    if (tag == kTopicIdTag) {
      value.topic_id = reader.uuid();
    } else {
      reader.take(size);
    }
  }
  ORDEAL_TRY(whole(reader, "offset value"));
  return value;
}

Result<GroupValue> read_group_value(ByteView bytes) {
  Reader reader(bytes);
  const Result<std::int16_t> version = value_version(reader, "group value");
  if (!version) return fail(version.error());
  const Style style = *version >= 4 ? Style::compact : Style::old;
  GroupValue value;
  value.protocol_type = read_text(reader, style);
  value.generation = reader.integer<std::int32_t>();
  value.protocol = read_nullable(reader, style);
  value.leader = read_nullable(reader, style);
  if (*version >= 2) value.state_timestamp = reader.integer<WallMs>();
  const std::size_t members = reader.array_count(style).value_or(0);
  for (std::size_t i = 0; i < members && reader.ok(); ++i)
    value.members.push_back(read_member(reader, *version, style));
  if (*version >= 4) reader.skip_tags();
  ORDEAL_TRY(whole(reader, "group value"));
  std::ranges::sort(value.members, {}, &MemberValue::member_id);
  return value;
}

std::optional<std::vector<std::string>> subscribed_topics(ByteView metadata) {
  Reader reader(metadata);
  const auto version = reader.integer<std::int16_t>();
  const std::size_t count = reader.array_count(Style::old).value_or(0);
  std::vector<std::string> topics;
  for (std::size_t i = 0; i < count && reader.ok(); ++i) topics.push_back(read_text(reader, Style::old));
  if (!reader.ok() || version < 0) return std::nullopt;
  std::ranges::sort(topics);
  return topics;
}

}  // namespace ordeal::coord::group
