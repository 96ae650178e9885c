// Converts text as editors and shells save it to the one form that the parsers read.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

namespace ordeal {

struct Undecodable {
  std::string before;  // the text up to the error, from which the caller derives the line
  std::string cause;
};

// Converts UTF-16 and UTF-32 to UTF-8, turns CRLF and CR into LF, and removes byte order marks at the start of lines
// (concatenated files have several). Other bytes stay as they are, whether or not they are valid UTF-8.
std::expected<std::string, Undecodable> normalize_text(std::string bytes);

void append_utf8(std::uint32_t code, std::string& out);

}  // namespace ordeal
