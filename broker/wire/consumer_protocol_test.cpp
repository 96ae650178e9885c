#include "broker/wire/consumer_protocol.h"

#include <doctest/doctest.h>

namespace ordeal::wire {
namespace {

// Written out by hand from Kafka's ConsumerProtocolSubscription and ConsumerProtocolAssignment.
const Bytes kSubscriptionV0{0,   0,                                                                  // version
                            0,   0,   0,   1,  0, 1, 't',                                            // topics
                            255, 255, 255, 255};                                                     // no user data
const Bytes kSubscriptionV1{0, 1, 0, 0, 0, 2, 0,   1, 't', 0, 1, 'u',                                //
                            0, 0, 0, 4, 0, 0, 0,   7,                                                // user data
                            0, 0, 0, 1, 0, 1, 't', 0, 0,   0, 2, 0,   0, 0, 0, 0, 0, 0, 3};          // owned
const Bytes kSubscriptionV3{0, 3, 0,   0,  0, 1, 0,   1, 't', 255, 255, 255, 255,                    //
                            0, 0, 0,   1,  0, 1, 't', 0, 0,   0,   1,   0,   0,   0, 5,              // owned
                            0, 0, 0,   9,                                                            // generation
                            0, 2, 'r', '1'};                                                         // rack
const Bytes kAssignmentV0{0, 0, 0,   0, 0, 2, 0, 1, 't', 0, 0, 0,   2,   0,   0,  0, 0, 0, 0, 0, 1,  //
                          0, 1, 'u', 0, 0, 0, 1, 0, 0,   0, 4, 255, 255, 255, 255};

TEST_CASE("subscriptions are written as Kafka writes them, at every version") {
  Subscription plain;
  plain.topics = {"t"};
  CHECK(encode_subscription(plain, 0) == kSubscriptionV0);

  Subscription owning;
  owning.topics = {"t", "u"};
  owning.user_data = encode_generation(7);
  owning.owned = {{"t", 3}, {"t", 0}};
  owning.generation = 12;
  owning.rack = "not in version 1";
  CHECK(encode_subscription(owning, 1) == kSubscriptionV1);

  Subscription full;
  full.topics = {"t"};
  full.owned = {{"t", 5}};
  full.generation = 9;
  full.rack = "r1";
  CHECK(encode_subscription(full) == kSubscriptionV3);
}

TEST_CASE("subscriptions of every version are read, with the generation wherever it is") {
  const auto v0 = decode_subscription(kSubscriptionV0);
  REQUIRE(v0.has_value());
  CHECK(v0->topics == std::vector<std::string>{"t"});
  CHECK(v0->owned.empty());
  CHECK(claimed_generation(*v0) == kNoGeneration);

  const auto v1 = decode_subscription(kSubscriptionV1);
  REQUIRE(v1.has_value());
  CHECK(v1->owned == std::vector<TopicPartition>{{"t", 0}, {"t", 3}});
  CHECK(v1->generation == kNoGeneration);
  CHECK(claimed_generation(*v1) == 7);

  const auto v3 = decode_subscription(kSubscriptionV3);
  REQUIRE(v3.has_value());
  CHECK(v3->rack == "r1");
  CHECK(claimed_generation(*v3) == 9);
}

TEST_CASE("a later version is read as far as it is known, a cut one is refused") {
  Bytes later = kSubscriptionV3;
  later[1] = 4;
  later.insert(later.end(), {1, 2, 3});
  const auto read = decode_subscription(later);
  REQUIRE(read.has_value());
  CHECK(read->generation == 9);

  for (std::size_t size = 0; size < kSubscriptionV1.size(); ++size) {
    if (size == 20) continue;  // where the owned partitions begin: a version 1 without them
    CHECK_FALSE(decode_subscription(ByteView(kSubscriptionV1).first(size)).has_value());
  }
}

TEST_CASE("assignments are written and read as Kafka's; none at all is an empty one") {
  Assignment assignment;
  assignment.partitions = {{"t", 0}, {"t", 1}, {"u", 4}};
  CHECK(encode_assignment(assignment, 0) == kAssignmentV0);
  const auto read = decode_assignment(kAssignmentV0);
  REQUIRE(read.has_value());
  CHECK(*read == assignment);
  const auto none = decode_assignment({});
  REQUIRE(none.has_value());
  CHECK(none->partitions.empty());
  CHECK_FALSE(decode_assignment(ByteView(kAssignmentV0).first(12)).has_value());
}

}  // namespace
}  // namespace ordeal::wire
