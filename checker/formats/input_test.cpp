// Compression, encodings and limits of the input, and the escaping of foreign text.
#include "checker/formats/input.h"

#include <doctest/doctest.h>
#include <unistd.h>
#include <zlib.h>

#include <filesystem>
#include <fstream>
#include <sstream>

#include "broker/base/printable.h"
#include "checker/formats/history.h"

namespace {

using namespace std::string_literals;
using ordeal::formats::InputLimits;

std::string gzipped(std::string text) {
  z_stream stream{};
  REQUIRE(deflateInit2(&stream, 6, Z_DEFLATED, MAX_WBITS + 16, 8, Z_DEFAULT_STRATEGY) == Z_OK);
  std::string out(deflateBound(&stream, text.size()), '\0');
  stream.next_in = reinterpret_cast<Bytef*>(text.data());
  stream.avail_in = static_cast<uInt>(text.size());
  stream.next_out = reinterpret_cast<Bytef*>(out.data());
  stream.avail_out = static_cast<uInt>(out.size());
  REQUIRE(deflate(&stream, Z_FINISH) == Z_STREAM_END);
  out.resize(stream.total_out);
  deflateEnd(&stream);
  return out;
}

// Returns the text, or the error message.
std::string input_of(const std::string& bytes, const InputLimits& limits = {}) {
  std::istringstream in(bytes);
  const auto text = ordeal::formats::read_input(in, "h", limits);
  return text ? *text : text.error().text;
}

}  // namespace

TEST_CASE("input: gzip is read with any number of members, and corruption is named") {
  for (const std::size_t size : {0UZ, 5UZ, 65'535UZ, 65'536UZ, 65'537UZ, 131'072UZ}) {
    const std::string text(size, 'a');
    CHECK(input_of(gzipped(text)) == text);
    CHECK(input_of(gzipped(text) + gzipped("b")) == text + "b");
  }
  std::string bytes = gzipped("some text\n");
  CHECK(input_of(bytes.substr(0, bytes.size() - 1)) == "h: the gzip data is truncated");
  CHECK(input_of(bytes + "trailing").starts_with("h: the gzip data is corrupt"));
  bytes[bytes.size() - 6] ^= 1;
  CHECK(input_of(bytes).ends_with("incorrect data check"));
  CHECK(input_of("\x28\xB5\x2F\xFD...").contains("compressed with zstd"));
}

TEST_CASE("input: encodings and line ends are normalized") {
  CHECK(input_of("\xFF\xFE{\0\x3D\xD8\x00\xDE\r\0\n\0"s) == "{\U0001F600\n");
  CHECK(input_of("\0{\0\xE9"s) == "{é");
  CHECK(input_of("\xFF\xFE\0\0{\0\0\0"s) == "{");
  CHECK(input_of("\xEF\xBB\xBFx\ry\r\n\xEF\xBB\xBFz\xE9") == "x\ny\nz\xE9");
  CHECK(input_of("{\0\n\0}"s) == "h:2:1: the UTF-16 text is truncated within a character");
  CHECK(input_of("{\0\x3D\xD8}\0"s) == "h:1:2: the UTF-16 text contains an invalid character");
}

TEST_CASE("input: each limit is exact and is named") {
  const std::string line(100'000, 'x');
  CHECK(input_of("a\n" + line + "\n" + line, {.line_bytes = line.size()}).size() == 200'003);
  CHECK(input_of("a\n" + line + "x\n", {.line_bytes = line.size()}) ==
        "h: line 2 is longer than the limit of 100000 bytes");
  CHECK(input_of("a\nb\n", {.total_bytes = 3}) == "h: the history is larger than the limit of 3 bytes");
  CHECK(input_of(gzipped(line), {.expansion_from_bytes = 1000}).contains("expands by more than the limit of 200"));
}

TEST_CASE("printable text has no control characters and is valid UTF-8") {
  using ordeal::printable;
  CHECK(printable("café → \U0001F600\t\\") == "café → \U0001F600\t\\");
  CHECK(printable("a\nPASS\x1b[2J\r\x7f\xC2\x9B\xE2\x80\xA8") == R"(a\nPASS\x1b[2J\r\x7f\u009b\u2028)");
  CHECK(printable("\xE9 \xC0\x8A \xED\xA0\x80 \xE2\x86") == R"(\xe9 \xc0\x8a \xed\xa0\x80 \xe2\x86)");
  CHECK(ordeal::printable_lines("a\x1b\nPASS\n", "  | ") == "a\\x1b\n  | PASS\n");
}

TEST_CASE("errors name their place although the text before them has been discarded") {
  const auto path = std::filesystem::temp_directory_path() / ("ordeal-input-" + std::to_string(::getpid()) + ".edn");
  const auto error_after_many_lines = [&](const char* first, const char* last) {
    std::ofstream out(path);
    out << first << '\n';
    for (int i = 0; i < 100'000; ++i)
      out << "{:type :invoke, :f :write, :value 1, :process 0}\n{:type :ok, :f :write, :value 1, :process 0}\n";
    out << last << std::flush;
    const auto history = ordeal::formats::read_file(path, std::nullopt);
    REQUIRE_FALSE(history.has_value());
    return history.error().text;
  };
  CHECK(error_after_many_lines("", "{:type :done}").contains(".edn:200002:8: the type must be"));
  CHECK(error_after_many_lines(" [", "").contains(".edn:1:2: this bracket is not closed"));
  std::filesystem::remove(path);
}
