// Tests command line parsing and its error messages.
#include "broker/base/command_line.h"

#include <doctest/doctest.h>

namespace ordeal::cli {
namespace {

std::string taken_of(std::vector<const char*> words) {
  std::string taken;
  const Take note = [&](const std::string& value) { return taken += "<" + value + ">", ""; };
  bool json = false;
  std::uint8_t count = 1;
  words.insert(words.begin(), "program");
  const auto rest = parse(
      static_cast<int>(words.size()), words.data(),
      {{"--set", note}, {"--mutate", note, Value::optional}, flag("--json", json), number("--count", count, 1)}, 1);
  if (!rest) return rest.error().text;
  return taken + (json ? "json" : "") + (count > 1 ? std::to_string(count) : "") +
         (rest->empty() ? "" : " " + rest->front());
}

TEST_CASE("option values are passed unchanged and in order") {
  CHECK(taken_of({"--set", "a=1,2", "--mutate", "x", "--set=b=", "file"}) == "<a=1,2><x><b=> file");
  CHECK(taken_of({"--set", "[1,2]", "--set", "{}", "--set", "-1", "--set", "", "--set", "-"}) ==
        "<[1,2]><{}><-1><><->");
  CHECK(taken_of({"--set=", "file"}) == "<> file");
  CHECK(taken_of({"--mutate", "--json", "--json", "file", "--mutate"}) == "<><>json file");
  CHECK(taken_of({"--count", "3", "--count", "010"}) == "10");
}

TEST_CASE("the error for an invalid command line names the argument") {
  CHECK(taken_of({"--jsno"}) == "unknown option --jsno");
  CHECK(taken_of({"a", "b"}) == "unexpected argument: b");
  CHECK(taken_of({"--set"}) == "--set needs a value");
  CHECK(taken_of({"--set", "--json"}) == "--set needs a value");
  CHECK(taken_of({"--count", "256"}) == "--count takes a number, not '256'");
  CHECK(taken_of({"--count", "0"}) == "--count cannot be \"0\": the minimum is 1");
}

}  // namespace
}  // namespace ordeal::cli
