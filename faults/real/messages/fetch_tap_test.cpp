#include "faults/real/messages/fetch_tap.h"

#include <doctest/doctest.h>

#include "broker/wire/api.h"

namespace ordeal::nemesis {
namespace {

struct Tapped {
  std::vector<nlohmann::json> rows;
  TappedTopic topic{"t", Uuid{{1}}, [this](const nlohmann::json& row) { rows.push_back(row); }};
  FetchTap tap{topic, {{"follower", 2}}};

  void send(Side from, const Bytes& bytes) {
    for (std::size_t at = 0; at < bytes.size(); ++at) tap.received(from, ByteView(bytes).subspan(at, 1), Instant{1s});
  }
};

TEST_CASE("fetch tap: a response has the position that its session had when the request was sent") {
  for (const std::int16_t version : std::array<std::int16_t, 2>{12, 17}) {
    Tapped link;
    wire::FetchRequest request;
    request.replica_id = request.replica_state.replica_id = 2;
    request.topics = {{"other", Uuid{{2}}, {{3, 9, 99}}}, {"t", link.topic.id, {{3, 7, 40, 6}}}};
    link.send(Side::client, wire::encode_request({1, version, 1, ""}, request));
    request.topics.clear();
    link.send(Side::client, wire::encode_request({1, version, 2, ""}, request));
    request.topics = {{"t", link.topic.id, {{3, 8, 50, 7}}}};
    link.send(Side::client, wire::encode_request({1, version, 3, ""}, request));
    wire::FetchResponse response;
    response.responses = {{"t", link.topic.id, {{3, wire::ErrorCode::none, 38}}}};
    link.send(Side::broker, wire::encode_response(2, version, response));
    response.responses[0].partitions[0].diverging_epoch = {6, 39};
    link.send(Side::broker, wire::encode_response(3, version, response));

    REQUIRE(link.rows.size() == 4);
    CHECK(link.rows[0]["last_epoch"] == 6);
    CHECK(link.rows[2] == R"({"event": "response", "t": 1000000000, "follower": 2, "partition": 3, "epoch": 7,
                              "offset": 40, "last_epoch": -1, "high_watermark": 38})"_json);
    CHECK(link.rows[3]["offset"] == 0);
  }
}

TEST_CASE("fetch tap: recording begins with the first frame after the topic is chosen") {
  Tapped link;
  wire::FetchRequest request;
  request.replica_id = 2;
  request.topics = {{"t", link.topic.id, {{3, 7, 40, 6}}}};
  const Bytes frame = wire::encode_request({1, 12, 1, ""}, request);
  Bytes stream;
  for (int copy = 0; copy < 4; ++copy) stream.insert(stream.end(), frame.begin(), frame.end());
  link.topic.name.clear();
  link.tap.received(Side::client, ByteView(stream).first(frame.size() + 9), Instant{1s});
  link.topic.name = "t";
  link.tap.received(Side::client, ByteView(stream).subspan(frame.size() + 9), Instant{1s});

  REQUIRE(link.rows.size() == 2);
  CHECK(link.rows[1]["offset"] == 40);
}

TEST_CASE("fetch tap: a position in one topic does not apply to the next") {
  Tapped link;
  wire::FetchRequest request;
  request.replica_id = 2;
  request.topics = {{"t", link.topic.id, {{3, 7, 40, 6}}}};
  link.send(Side::client, wire::encode_request({1, 12, 1, ""}, request));
  link.topic.name = "next";
  request.topics.clear();
  link.send(Side::client, wire::encode_request({1, 12, 2, ""}, request));
  wire::FetchResponse response;
  response.responses = {{"next", link.topic.id, {{3, wire::ErrorCode::none, 38}}}};
  for (const int correlation : {1, 2}) {
    link.send(Side::broker, wire::encode_response(correlation, 12, response));
    CHECK(link.rows.back()["offset"] == 0);
  }
}

TEST_CASE("fetch tap: bytes that cannot be decoded are reported") {
  for (const Bytes& bytes : {Bytes{0, 0, 0, 3, 0, 1, 0}, Bytes(20, 0xff)}) {
    Tapped link;
    link.send(Side::client, bytes);
    REQUIRE(link.rows.size() == 1);
    CHECK(link.rows[0]["event"] == "undecoded");
  }
}

}  // namespace
}  // namespace ordeal::nemesis
