// Tests that every API that Kafka supports and this broker does not is rejected in its own response format.
#include "broker/server/handlers/unserved.h"

#include <algorithm>

#include "broker/server/server_test.h"
#include "broker/wire/codec.h"

using namespace ordeal;
using namespace ordeal::server;
using namespace ordeal::server::testing;

namespace {

Bytes request(std::int16_t key, std::int16_t version, const Bytes& body, bool flexible = true) {
  Bytes frame(4);
  wire::Writer writer(frame);
  writer.integer(key);
  writer.integer(version);
  writer.integer(std::int32_t{7});
  writer.string("me", wire::Style::old);
  if (flexible) writer.uvarint(0);
  writer.raw(body);
  store_be<std::int32_t>(frame.data(), static_cast<std::int32_t>(frame.size() - 4));
  return frame;
}

env::Task<> exchange(ServerWorld* world, Bytes frame, std::optional<Slice>* reply) {
  auto wire = co_await Wire::open(world->client);
  co_await wire->send_bytes(std::move(frame));
  *reply = co_await wire->receive();
  wire->close();
}

// Returns the response without its correlation id, or nothing if the connection was closed.
Bytes round_trip(ServerWorld& world, Bytes frame) {
  std::optional<Slice> reply;
  world.run(exchange(&world, std::move(frame), &reply));
  const Slice response = reply.value_or(Slice());
  if (response.view.empty()) return {};
  REQUIRE(*wire::peek_correlation_id(response.view) == 7);
  return {response.view.begin() + 4, response.view.end()};
}

std::size_t lines(ServerWorld& world, std::string_view kind) {
  return static_cast<std::size_t>(
      std::ranges::count_if(world.world.trace().events(), [&](const auto& event) { return event.kind == kind; }));
}

// Returns the encoding of an error code and message in the patterns.
Bytes with_error(std::int16_t code, std::string_view text, const Bytes& before, const Bytes& after) {
  Bytes out = before;
  wire::Writer writer(out);
  writer.integer(code);
  writer.string(text, wire::Style::compact);
  writer.raw(after);
  return out;
}

}  // namespace

TEST_CASE("a request for a topology description gets an error that reports the API as not served") {
  ServerWorld world;
  const auto response = round_trip(world, request(93, 0, {2, 'g', 2, 'm', 0, 0, 0, 0, 1, 1, 0, 0}));
  REQUIRE_FALSE(response.empty());
  // Header tags and throttle time; tags.
  CHECK(response ==
        with_error(35, "StreamsGroupTopologyDescriptionUpdate is not served by this broker", Bytes(5), {0}));
  CHECK(lines(world, "request.unserved") == 1);
}

TEST_CASE("the response lists each entity of the request with the error") {
  ServerWorld world;
  Bytes topic(16, 7);  // its id
  topic.push_back(3);  // two partitions
  Bytes body = {2, 'g', 2};
  body.insert(body.end(), topic.begin(), topic.end());
  body.insert(body.end(), {0, 0, 0, 4, 0, 0, 0, 0, 5, 0, 0, 0});
  Bytes expected = {0, 2};
  expected.insert(expected.end(), topic.begin(), topic.end());
  for (const std::uint8_t partition : {std::uint8_t{4}, std::uint8_t{5}}) {
    expected.insert(expected.end(), {0, 0, 0, partition});
    expected = with_error(35, "DeleteShareGroupState is not served by this broker", expected, {0});
  }
  expected.insert(expected.end(), {0, 0});
  CHECK(round_trip(world, request(86, 0, body)) == expected);
}

TEST_CASE("security APIs respond like a Kafka broker without security") {
  ServerWorld world;
  CHECK(round_trip(world, request(17, 1, {0, 5, 'P', 'L', 'A', 'I', 'N'}, false)) == Bytes{0, 34, 0, 0, 0, 0});
  CHECK(round_trip(world, request(41, 3, {0, 0})) == Bytes{0, 0, 64, 1, 0, 0, 0, 0, 0});
  const auto acls = round_trip(world, request(29, 3, {1, 0, 1, 0, 0, 1, 1, 0}));
  REQUIRE_FALSE(acls.empty());
  CHECK(acls.at(6) == 54);
}

TEST_CASE("every API that Kafka supports gets a response, even if this broker does not implement it") {
  ServerWorld world;
  for (const UnservedApi& api : unserved_apis()) {
    CAPTURE(api.name);
    CHECK(std::ranges::is_sorted(unserved_apis(), {}, &UnservedApi::key));
    if (wire::find_api(api.key) != nullptr) continue;
    for (std::int16_t version = api.versions.from; version <= api.versions.to; ++version) {
      const bool flexible = version >= api.first_flexible;
      const auto response = round_trip(world, request(api.key, version, Bytes(64), flexible));
      REQUIRE_FALSE(response.empty());
      CHECK(response.size() >= 3);
    }
    CHECK(find_unserved(api.key, 50) == nullptr);
  }
}

TEST_CASE("malformed requests and versions that Kafka lacks close the connection and are logged") {
  ServerWorld world;
  CHECK(round_trip(world, request(89, 0, {0xff, 0xff})).empty());
  CHECK(round_trip(world, request(69, 9, {1, 0, 0})).empty());
  CHECK(round_trip(world, request(52, 0, {1, 0, 0})).empty());  // Vote: not for clients
  CHECK(round_trip(world, request(99, 0, {})).empty());
  CHECK(lines(world, "connection.refused") == 4);
  Random random(5);
  for (int i = 0; i < 300; ++i) {
    const UnservedApi& api = unserved_apis()[random.below(unserved_apis().size())];
    Bytes noise(random.below(80));
    for (std::uint8_t& byte : noise) byte = static_cast<std::uint8_t>(random.next());
    const Slice frame = Slice::own(request(api.key, api.versions.to, noise));
    const auto refused = refuse_unserved(api, {frame.owner, frame.view.subspan(4)});
    CHECK((!refused.has_value() || refused->size() > 8));
  }
}
