// Tests that a gathered frame has the same bytes as a contiguous one, without copying large fields.
#include <doctest/doctest.h>

#include "broker/base/random.h"
#include "broker/wire/api.h"
#include "broker/wire/messages/all.h"
#include "broker/wire/random_message.h"

using namespace ordeal;
using namespace ordeal::wire;

namespace {

constexpr std::size_t kLarge = 10'000;  // some byte fields are copied, some are pieces

Bytes joined(const GatheredFrame& frame) {
  std::vector<ByteView> parts;
  frame.append_to(parts);
  Bytes all;
  for (const ByteView part : parts) all.insert(all.end(), part.begin(), part.end());
  return all;
}

}  // namespace

TEST_CASE("the pieces of every response of every version equal its contiguous encoding") {
  Random random(11);
  std::size_t pieces = 0;
  for_each_request([&]<class Request>() {
    using Response = typename Request::Response;
    const ApiVersionRange& api = api_of(Request::kKey);
    for (std::int16_t version = api.supported.from; version <= api.supported.to; ++version) {
      for (int i = 0; i < 10; ++i) {
        Response response;
        RandomFill fill(random, version, api.flexible(version), kLarge);
        response.visit(fill);
        const GatheredFrame frame = gather_response(version, version, response);
        REQUIRE_MESSAGE(joined(frame) == encode_response(version, version, response), Response::kName, " version ",
                        version);
        REQUIRE(frame.size() == joined(frame).size());
        pieces += frame.pieces.size();
      }
    }
  });
  CHECK(pieces > 100);
}

TEST_CASE("a piece references the record's memory and keeps it alive, and bytes without an owner are copied") {
  FetchResponse response;
  response.responses.resize(1);
  response.responses[0].partitions.resize(2);
  const Bytes unowned(kLarge, 1);
  Slice owned = Slice::own(Bytes(kLarge, 2));
  const std::uint8_t* at = owned.view.data();
  response.responses[0].partitions[0].records = Slice(nullptr, unowned);
  response.responses[0].partitions[1].records = std::move(owned);
  const GatheredFrame frame = gather_response(1, 12, response);
  const Bytes single = encode_response(1, 12, response);
  response = {};
  REQUIRE(frame.pieces.size() == 1);
  CHECK(frame.pieces[0].bytes.view.data() == at);
  CHECK(joined(frame) == single);
}
