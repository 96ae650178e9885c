// Tests the lines that the feed reads.
#include <doctest/doctest.h>

#include "workloads/app/feed.h"

namespace ordeal::app {

TEST_CASE("a feed input has its bytes in Base64, and may lack a key") {
  const auto input = parse_input(R"({"topic":"in","key":null,"value":"AP8=","headers":{"h":"eA=="},"aborted":true})");
  REQUIRE(input.has_value());
  CHECK(input->topic == "in");
  CHECK_FALSE(input->key.has_value());
  CHECK(input->value == Bytes{0, 255});
  CHECK(input->headers == client::Properties{{"h", "x"}});
  CHECK(input->aborted);
}

TEST_CASE("an invalid feed input is rejected with the reason") {
  CHECK(parse_input("[").error().text == "expected an object with a topic");
  CHECK(parse_input(R"({"topic":"in"})").error().text == "the value is not valid Base64");
  CHECK(parse_input(R"({"topic":"in","key":7,"value":""})").error().text == "the key is not valid Base64");
  CHECK(parse_input(R"({"topic":"in","value":"","headers":{"h":"?"}})").error().text ==
        "the header h is not valid Base64");
}

}  // namespace ordeal::app
