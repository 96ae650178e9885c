// Tests command line parsing and its error messages.
#include "broker/base/command_line.h"

#include <doctest/doctest.h>

namespace ordeal::cli {
namespace {

std::string parse_result(std::vector<const char*> arguments) {
  std::string taken;
  const Take note = [&](const std::string& value) { return taken += "<" + value + ">", ""; };
  bool json = false;
  std::uint8_t count = 1;
  arguments.insert(arguments.begin(), "program");
  const auto rest = parse(
      static_cast<int>(arguments.size()), arguments.data(),
      {{"--set", note}, {"--mutate", note, Value::optional}, flag("--json", json), number("--count", count, 1)}, 1);
  if (!rest) return rest.error().text;
  return taken + (json ? "json" : "") + (count > 1 ? std::to_string(count) : "") +
         (rest->empty() ? "" : " " + rest->front());
}

TEST_CASE("option values are passed unchanged and in order") {
  CHECK(parse_result({"--set", "a=1,2", "--mutate", "x", "--set=b=", "file"}) == "<a=1,2><x><b=> file");
  CHECK(parse_result({"--set", "[1,2]", "--set", "{}", "--set", "-1", "--set", "", "--set", "-"}) ==
        "<[1,2]><{}><-1><><->");
  CHECK(parse_result({"--set=", "file"}) == "<> file");
  CHECK(parse_result({"--mutate", "--json", "--json", "file", "--mutate"}) == "<><>json file");
  CHECK(parse_result({"--count", "3", "--count", "010"}) == "10");
}

TEST_CASE("the error for an invalid command line names the argument") {
  CHECK(parse_result({"--jsno"}) == "unknown option --jsno");
  CHECK(parse_result({"a", "b"}) == "unexpected argument: b");
  CHECK(parse_result({"--set"}) == "--set needs a value");
  CHECK(parse_result({"--set", "--json"}) == "--set needs a value");
  CHECK(parse_result({"--count", "256"}) == "--count takes a number, not '256'");
  CHECK(parse_result({"--count", "0"}) == "--count cannot be \"0\": the minimum is 1");
}

}  // namespace
}  // namespace ordeal::cli
