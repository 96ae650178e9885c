// Tests the translation of patterns from the syntax of RE2/J, and the limits on their cost.
#include "broker/coord/pattern.h"

#include <doctest/doctest.h>

namespace ordeal::coord {
namespace {

bool pattern_matches(std::string_view pattern, std::string_view text, Pattern::Alphabet alphabet) {
  const Result<Pattern> compiled = Pattern::compile(pattern, alphabet);
  REQUIRE_MESSAGE(compiled.has_value(), pattern);
  return compiled->matches(text);
}

std::string repeated(std::string_view text, int times) {
  std::string all;
  for (int i = 0; i < times; ++i) all += text;
  return all;
}

TEST_CASE("patterns: both alphabets match the same ASCII texts") {
  for (const auto alphabet : {Pattern::Alphabet::ascii, Pattern::Alphabet::unicode}) {
    for (const char* pattern : {R"(orders\.(?<region>[a-z]+))", R"(orders\.(?P<region>[a-z]+))", R"([\pL\pN._-]{1,12})",
                                "ordersé?.eu", "[.-ž]+", R"([.-\x{17E}]+)", R"(orders\x{002E}eu\x{1F600}*)",
                                R"((?i)ORDERS\Q.\E[[:alpha:](?<]+)", R"([^]\p{Greek}]+)"}) {
      CAPTURE(pattern);
      CHECK(pattern_matches(pattern, "orders.eu", alphabet));
    }
    CHECK_FALSE(pattern_matches(R"(\p{Greek}+|é)", "orders", alphabet));
    CHECK_FALSE(pattern_matches("[(?<]", "P", alphabet));
    CHECK(pattern_matches(R"(\Q(?<\E)", "(?<", alphabet));
    for (const char* invalid : {"[", "(?<=a)b", "a{1001}", "\\", R"(\x{110000})"})
      CHECK_FALSE(Pattern::compile(invalid, alphabet).has_value());
  }
  CHECK(pattern_matches(R"(\p{Greek}é.)", "λéž", Pattern::Alphabet::unicode));
}

TEST_CASE("patterns: the cost of compiling is bounded") {
  const auto compiles = [](const std::string& text) {
    return Pattern::compile(text, Pattern::Alphabet::ascii).has_value();
  };
  CHECK(compiles(repeated(R"([\pL\pN]{1,249})", 4)));
  CHECK(compiles(repeated("orders-of-a-region|", 2000)));
  CHECK_FALSE(compiles(repeated(R"(\pL)", 65)));
  CHECK_FALSE(compiles(repeated("a{1,1000}", 21)));
  CHECK_FALSE(compiles(repeated("a", 70'000)));
}

}  // namespace
}  // namespace ordeal::coord
