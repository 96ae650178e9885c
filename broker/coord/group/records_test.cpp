// The bytes of __consumer_offsets, written down from Kafka's schemas.
#include "broker/coord/group/records.h"

#include <doctest/doctest.h>

using namespace ordeal;
using namespace ordeal::coord;
using namespace ordeal::coord::group;

TEST_CASE("golden bytes: an offset, its tombstone, and one with an expiry of its own") {
  OffsetValue value{5, 7, "m", 256, std::nullopt, {}};
  const Record record = offset_record({"g", "t", 3}, value);
  CHECK(record.key == Bytes{0, 1, 0, 1, 'g', 0, 1, 't', 0, 0, 0, 3});
  CHECK(*record.value == Bytes{0, 4, 0, 0, 0, 0, 0, 0, 0, 5, 0, 0, 0, 7, 2, 'm', 0, 0, 0, 0, 0, 0, 1, 0, 0});
  CHECK(*read_offset_value(*record.value) == value);
  value.topic_id.bytes[15] = 9;
  const Bytes with_id = *offset_record({"g", "t", 3}, value).value;
  CHECK(Bytes(with_id.begin() + 24, with_id.end()) == Bytes{1, 0, 16, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 9});
  CHECK(*read_offset_value(with_id) == value);
  value = {5, kNoEpoch, "m", 256, 512, {}};
  const Bytes expiring = *offset_record({"g", "t", 3}, value).value;
  CHECK(expiring == Bytes{0, 1, 0, 0, 0, 0, 0, 0, 0, 5, 0, 1, 'm', 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 2, 0});
  CHECK(*read_offset_value(expiring) == value);
  CHECK_FALSE(offset_tombstone({"g", "t", 3}).value.has_value());
}

TEST_CASE("offsets that older brokers wrote: what they did not write is none") {
  // Version 3, as Kafka wrote it until 3.x.
  const Bytes v3 = {0, 3, 0, 0, 0, 0, 0, 0, 0, 5, 0, 0, 0, 7, 0, 1, 'm', 0, 0, 0, 0, 0, 0, 1, 0};
  CHECK(*read_offset_value(v3) == OffsetValue{5, 7, "m", 256, std::nullopt, {}});
  const Bytes v0 = {0, 0, 0, 0, 0, 0, 0, 0, 0, 5, 0, 1, 'm', 0, 0, 0, 0, 0, 0, 1, 0};
  CHECK(*read_offset_value(v0) == OffsetValue{5, -1, "m", 256, std::nullopt, {}});
  // Version 1 with -1 for "none": not an expiry long past (KAFKA-8069).
  const Bytes v1 = {0, 1, 0, 0, 0, 0, 0,   0,   0,   5,   0,   1,   'm', 0,  0,
                    0, 0, 0, 0, 1, 0, 255, 255, 255, 255, 255, 255, 255, 255};
  const auto read = read_offset_value(v1);
  REQUIRE(read.has_value());
  CHECK_FALSE(read->expire_timestamp.has_value());
}

TEST_CASE("golden bytes: a group") {
  GroupValue value;
  value.protocol_type = "c";
  value.generation = 2;
  value.protocol = "r";
  value.leader = "m";
  value.state_timestamp = 256;
  value.members.push_back({"m", std::nullopt, "i", "h", 3, 4, {0xaa}, {0xbb}});
  const Record record = group_record("g", value);
  CHECK(record.key == Bytes{0, 2, 0, 1, 'g'});
  CHECK(*record.value == Bytes{0, 3, 0, 1, 'c', 0, 0, 0, 2, 0, 1,   'r',  0,    1, 'm', 0,   0, 0,   0,
                               0, 0, 1, 0, 0,   0, 0, 1, 0, 1, 'm', 0xff, 0xff, 0, 1,   'i', 0, 1,   'h',
                               0, 0, 0, 3, 0,   0, 0, 4, 0, 0, 0,   1,    0xaa, 0, 0,   0,   1, 0xbb});
  CHECK(*read_group_value(*record.value) == value);
  value.protocol.reset();
  value.leader.reset();
  value.members.clear();
  CHECK(*read_group_value(*group_record("g", value).value) == value);
}

TEST_CASE("keys say what they are; unknown ones are no error, damaged ones are") {
  CHECK(std::get<OffsetKey>(*read_key(offset_tombstone({"g", "t", 3}).key)) == OffsetKey{"g", "t", 3});
  CHECK(std::get<GroupKey>(*read_key(group_tombstone("g").key)).group == "g");
  CHECK(std::get<UnknownKey>(*read_key(Bytes{0, 17, 0, 1, 'g'})).version == 17);
  CHECK_FALSE(read_key(Bytes{0}).has_value());
  CHECK_FALSE(read_key(Bytes{0, 1, 0, 9, 'g'}).has_value());
  CHECK_FALSE(read_key(Bytes{0, 2, 0, 1, 'g', 0}).has_value());
  CHECK_FALSE(read_offset_value(Bytes{0, 3, 0}).has_value());
  CHECK(read_offset_value(Bytes{0, 9}).error().code == Errc::unsupported);
  CHECK_FALSE(read_group_value(Bytes{0, 3, 0, 1}).has_value());
}

TEST_CASE("a consumer's subscription names its topics") {
  const Bytes metadata = {0, 0, 0, 0, 0, 2, 0, 1, 'u', 0, 1, 't', 0xff, 0xff, 0xff, 0xff};
  CHECK(*subscribed_topics(metadata) == std::vector<std::string>{"t", "u"});
  CHECK_FALSE(subscribed_topics(Bytes{0, 0, 0, 0, 0, 2, 0, 1, 'u'}).has_value());
  CHECK_FALSE(subscribed_topics(Bytes{}).has_value());
}
